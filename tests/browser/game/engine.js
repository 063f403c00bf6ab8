// The simulator's results for the world on the game's maps.
//
// A trial maps each city to its reads in time order, starting with its first fetch of the cat. A
// read has `ms` since the change, and a `picture`: "cat", "dog", or "none" if it failed.

import { Folder, csvRows, repositoryFile } from "../support/edgelag.js";

const CITIES = repositoryFile("tests/browser/game/cities.toml");
const CHANGE = repositoryFile("tests/browser/game/change.csv");

/** When change.csv writes the dog. */
const CHANGE_MS = 130_000;

/** A cut starts with the change and lasts this long. */
export const CUT_MS = 10_000;

/** What a city does when it can't reach Paris, by the ID of the policy's button. */
const POLICY_CACHES = {
  answer: '{ ttl = "0s", stale_if_error = "1h" }',
  refuse: '{ ttl = "0s" }',
};

/** The trial behind the first scenes, in which cities cache for a minute. */
export const TRIAL = await simulate({ "cities.toml": CITIES });

/** Replays the trial's reads while cities ask Paris every time and one of them is cut off. */
export function trialWithCut(city, policy) {
  // The random reads depend on the warm-up, which depends on the cache. A trace pins them.
  const replay = 'trace = { file = "reads.csv", unit = "ms", start = "0" }';
  const scenario = CITIES.replace('arrivals.poisson = "1/s"', replay)
    .replace("per_location = true", "")
    .replace('{ ttl = "60s" }', POLICY_CACHES[policy])
    // In the game, a fetch fails instantly. Otherwise reads after the cut would join it and fail.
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
  const folder = new Folder({ ...files, "change.csv": CHANGE });
  const history = csvRows(await folder.run("history export cities.toml"));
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
