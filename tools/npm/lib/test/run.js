// One run of the suite on one schedule, with new servers.
import { fileURLToPath } from "node:url";
import { FOR_TESTS, startServer } from "../server.js";
import { Store } from "./http.js";
import { startProxy } from "./proxy.js";
import { Schedule } from "./schedule.js";
import { Stores } from "./stores.js";

/** Its 16 large cities are enough, because the schedule replaces the locations of the bindings. */
const WORKERS_KV = "preset:workers-kv";
const CURRENT = fileURLToPath(new URL("current.toml", import.meta.url));
/** A run with more stale reads is not explained: nobody would read it all. */
const EXPLAINED = 3;

/**
 * Calls `suite(url)`, which resolves to `{ failed }`, with stores on the schedule of `seed`. Only
 * the reads whose ids are in `allowed` can be stale; all if it is missing. `known` is `keys` of the
 * first run, which has no pauses. Adds `{ staleReads, operations, keys }` to the result. With
 * `explain`, reads of a failed run get an `explanation`.
 */
export async function runSchedule(suite, { scenario, seed, known, allowed, explain }) {
  const servers = [];
  function start(options) {
    const starting = startServer(options);
    servers.push(starting);
    return starting;
  }

  let proxy;
  try {
    const [lagging, current] = await Promise.all([
      start({ scenario: scenario ?? WORKERS_KV, args: [...FOR_TESTS, "--seed", String(seed)] }),
      start({ scenario: CURRENT, args: FOR_TESTS }),
    ]);
    const schedule = new Schedule(seed, await locationsOf(lagging), known);
    const stores = new Stores({
      laggingUrl: lagging.url,
      currentUrl: current.url,
      schedule,
      allows: (id) => allowed?.includes(id) ?? true,
      pauses: Boolean(known),
    });

    // Most suites have no test with a session of its own, so that server starts on demand.
    let serverOfOwnSessions;
    function ownSessions() {
      serverOfOwnSessions ??= start({ scenario });
      return serverOfOwnSessions;
    }

    proxy = await startProxy({ stores, checkUrl: current.url, ownSessions });
    const result = await suite(proxy.url);
    await proxy.stop();
    if (proxy.errors.length > 0) throw new Error(`the store failed: ${proxy.errors[0].message}`);

    const { staleReads, operations } = stores;
    if (explain && result.failed && staleReads.length <= EXPLAINED) {
      await addExplanations(staleReads);
    }
    return { ...result, staleReads, operations, keys: schedule.keys() };
  } finally {
    await proxy?.stop();
    await Promise.allSettled(servers.map(async (server) => (await server).stop()));
  }
}

async function locationsOf(server) {
  const map = await new Store(server.url, "").control("GET", "map");
  return map.map((entry) => entry.location);
}

async function addExplanations(staleReads) {
  for (const read of staleReads) {
    try {
      read.explanation = await read.why?.();
    } catch (error) {
      read.explanation = { error: error.message };
    }
  }
}
