// The Node.js entry point for `edgelag/vitest`. Here, a test file can spawn its own server.
import { TEST_ARGS, sharedServer } from "./server.js";
import { openTestSession } from "./vitest-session.js";

/** @param {import("./vitest.js").Options} options */
export function staleKV({ scenario, args = [], ...options } = {}) {
  return openTestSession(() => serverUrl(scenario, args), options);
}

/**
 * Picks the server for a test. The EDGELAG_URL server is already configured, so a test with a
 * custom scenario or arguments needs a separate one.
 */
async function serverUrl(scenario, args) {
  const hasCustomSettings = scenario !== undefined || args.length > 0;
  if (process.env.EDGELAG_URL && !hasCustomSettings) return process.env.EDGELAG_URL;

  const server = await sharedServer({ scenario, args: [...TEST_ARGS, ...args] });
  return server.url;
}
