// `edgelag/vitest` in Node.js, where a test file can start its own server.
import { FOR_TESTS, sharedServer } from "./server.js";
import { sessionOfTest } from "./vitest-session.js";

/** @param {import("./vitest.js").Options} options */
export function staleKV({ scenario, args = [], ...options } = {}) {
  return sessionOfTest(() => serverUrl(scenario, args), options);
}

/**
 * The server of EDGELAG_URL has its own scenario and arguments, so it serves only tests that ask
 * for none.
 */
async function serverUrl(scenario, args) {
  const hasOwnSettings = scenario !== undefined || args.length > 0;
  if (process.env.EDGELAG_URL && !hasOwnSettings) return process.env.EDGELAG_URL;

  const server = await sharedServer({ scenario, args: [...FOR_TESTS, ...args] });
  return server.url;
}
