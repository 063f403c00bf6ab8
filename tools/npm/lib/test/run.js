// Runs the suite once under one schedule, using fresh servers to keep runs independent.
import { fileURLToPath } from "node:url";
import { TEST_ARGS, startServer } from "../server.js";
import { Store } from "./http.js";
import { startProxy } from "./proxy.js";
import { Schedule } from "./schedule.js";
import { Stores } from "./stores.js";

/** The default scenario. The schedule overrides binding locations, so its 16 cities are enough. */
const WORKERS_KV = "preset:workers-kv";
const CURRENT_SCENARIO = fileURLToPath(new URL("current.toml", import.meta.url));
/** Skip explanations when a run has more stale reads than this, to keep the report readable. */
const MAX_EXPLAINED_READS = 3;

/**
 * Runs `suite(url)` under the schedule for `seed`. Returns the suite's `{ failed }` result extended
 * with `{ staleReads, operations, keys }`.
 *
 * - `allowed` lists the read IDs that may be stale. If omitted, any read may be.
 * - `known` holds the baseline run's `keys`. The baseline omits it, which disables pauses.
 * - `explain` attaches an `explanation` to the stale reads if the run fails.
 */
export async function runSchedule(suite, { scenario, seed, known, allowed, explain }) {
  const servers = [];
  function start(options) {
    const startup = startServer(options);
    servers.push(startup);
    return startup;
  }

  let proxy;
  try {
    const [lagging, current] = await Promise.all([
      start({ scenario: scenario ?? WORKERS_KV, args: [...TEST_ARGS, "--seed", String(seed)] }),
      start({ scenario: CURRENT_SCENARIO, args: TEST_ARGS }),
    ]);
    const schedule = new Schedule(seed, await fetchLocations(lagging), known);
    const stores = new Stores({
      laggingUrl: lagging.url,
      currentUrl: current.url,
      schedule,
      allows: (id) => allowed?.includes(id) ?? true,
      pauses: Boolean(known),
    });

    // Start this server lazily, since most suites only use the default session.
    let passthroughServer;
    function ownSessions() {
      passthroughServer ??= start({ scenario });
      return passthroughServer;
    }

    proxy = await startProxy({ stores, checkUrl: current.url, ownSessions });
    const result = await suite(proxy.url);
    await proxy.stop();
    if (proxy.errors.length > 0) throw new Error(`the store failed: ${proxy.errors[0].message}`);

    const { staleReads, operations } = stores;
    if (explain && result.failed && staleReads.length <= MAX_EXPLAINED_READS) {
      await addExplanations(staleReads);
    }
    return { ...result, staleReads, operations, keys: schedule.keys() };
  } finally {
    await proxy?.stop();
    await Promise.allSettled(servers.map(async (server) => (await server).stop()));
  }
}

async function fetchLocations(server) {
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
