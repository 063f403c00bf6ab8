// Provides ground truth for the game's maps by running the same system through the simulator.
//
// A trial maps each city to its reads in chronological order, from its first fetch of the cat (the
// old value). Each read is `{ ms, picture }`, where `ms` is relative to the write of the dog (the
// new value) and `picture` is "cat", "dog", or "none" for a failed read.

import { TempDir, csvRows, repositoryFile } from "../support/edgelag.js";

const CITIES = repositoryFile("tests/browser/game/cities.toml");
const CHANGE = repositoryFile("tests/browser/game/change.csv");

/** Timestamp of the dog write in change.csv. */
const CHANGE_MS = 130_000;

/** Partition duration, starting at `CHANGE_MS`. */
export const CUT_MS = 10_000;

/** Cache settings for each partition policy, keyed by button ID. */
const POLICY_CACHES = {
  answer: '{ ttl = "0s", stale_if_error = "1h" }',
  refuse: '{ ttl = "0s" }',
};

/** The baseline trial for the opening scenes, with a 60 s TTL. */
export const TRIAL = await simulate({ "cities.toml": CITIES });

/** Replays the reads in `TRIAL` with a zero TTL and `city` partitioned from Paris. */
export function trialWithCut(city, policy) {
  // Cache settings affect the warm-up, which shifts the random arrivals. Pin them with a trace.
  const replay = 'trace = { file = "reads.csv", unit = "ms", start = "0" }';
  const scenario = CITIES.replace('arrivals.poisson = "1/s"', replay)
    .replace("per_location = true", "")
    .replace('{ ttl = "60s" }', POLICY_CACHES[policy])
    // Fail fast, as the game does, or reads after the partition would coalesce onto a doomed fetch.
    .replace('timeout = "2s"', 'timeout = "1ms"');

  const fault = `
    [fault.cable]
    what.partition.at = ["${city}"]
    start = "${CHANGE_MS}ms"
    for = "${CUT_MS}ms"
    detection_time = "0s"
  `;
  return simulate({ "cities.toml": scenario + fault, "reads.csv": toTrace(TRIAL) });
}

function toTrace(trial) {
  const lines = Object.entries(trial)
    .flatMap(([city, reads]) => reads.map(({ ms }) => ({ ms, city })))
    .sort((a, b) => a.ms - b.ms)
    .map(({ ms, city }) => `${ms + CHANGE_MS},${city},picture\n`);
  return `time,location,key\n${lines.join("")}`;
}

async function simulate(files) {
  const dir = new TempDir({ ...files, "change.csv": CHANGE });
  const history = csvRows(await dir.run("history export cities.toml"));
  history.sort((a, b) => a.start_ns - b.start_ns);

  const trial = {};
  for (const row of history) {
    const isBeforeCat = row.ok === "ok" && row.version === "0";
    if (row.op !== "read" || isBeforeCat) continue;

    const [, city] = row.client.split("/");
    trial[city] ??= [];
    trial[city].push({ ms: Math.floor(row.start_ns / 1e6) - CHANGE_MS, picture: picture(row) });
  }
  return trial;
}

function picture({ ok, version }) {
  if (ok !== "ok") return "none";
  return version === "1" ? "cat" : "dog";
}
