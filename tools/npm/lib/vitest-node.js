// `edgelag/vitest` in Node.js, where a test file can start its own server.
import { FOR_TESTS, sharedServer } from "./server.js";
import { sessionOfTest } from "./vitest.js";

export function staleKV({ scenario, args = [], ...options } = {}) {
  const url = async () => process.env.EDGELAG_URL || (await sharedServer({ scenario, args: [...FOR_TESTS, ...args] })).url;
  return sessionOfTest(url, options);
}
