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
 * Calls `suite(url)`, which resolves to `{ failed }`, with stores on the schedule of `seed`. Only the reads whose ids
 * are in `allowed` can be stale; all if it is missing. `known` is `keys` of the first run, which has no pauses.
 * Adds `{ staleReads, operations, keys }` to the result. With `explain`, reads of a failed run get an `explanation`.
 */
export async function runSchedule(suite, { scenario, seed, known, allowed, explain }) {
  const started = [];
  const start = (options) => started[started.push(startServer(options)) - 1];
  let proxy, plain;
  try {
    const [lagging, current] = await Promise.all([
      start({ scenario: scenario ?? WORKERS_KV, args: [...FOR_TESTS, "--seed", String(seed)] }),
      start({ scenario: CURRENT, args: FOR_TESTS }),
    ]);
    const locations = (await new Store(lagging.url, "").control("GET", "map")).map(
      (entry) => entry.location,
    );
    const schedule = new Schedule(seed, locations, known);
    const allows = (id) => allowed?.includes(id) ?? true;
    const stores = new Stores({
      laggingUrl: lagging.url,
      currentUrl: current.url,
      schedule,
      allows,
      pauses: !!known,
    });
    proxy = await startProxy({
      stores,
      checkUrl: current.url,
      ownSessions: () => (plain ??= start({ scenario })),
    });
    const result = await suite(proxy.url);
    await proxy.stop();
    if (proxy.errors.length > 0) throw new Error(`the store failed: ${proxy.errors[0].message}`);
    const { staleReads, operations } = stores;
    if (explain && result.failed && staleReads.length <= EXPLAINED) {
      for (const read of staleReads)
        read.explanation = await read.why?.().catch(({ message }) => ({ error: message }));
    }
    return { ...result, staleReads, operations, keys: schedule.keys() };
  } finally {
    await proxy?.stop();
    await Promise.allSettled(started.map(async (server) => (await server).stop()));
  }
}
