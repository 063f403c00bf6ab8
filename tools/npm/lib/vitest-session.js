// Ties a session to the running test: explains its failure, and ends the session.
import * as vitest from "vitest";
import { NO_STALE_READ, openSession } from "./session.js";

const isConcurrent = (task) => Boolean(task && (task.concurrent || isConcurrent(task.suite)));

/** Adds the explanation of the last stale read to the error of a failed test. */
async function explainFailure(store, task) {
  const error = task.result?.errors?.[0];
  if (!error) return;

  // The failure of the test matters more than that of its explanation.
  const explanation = await store.why().catch(() => NO_STALE_READ);
  if (explanation !== NO_STALE_READ && !error.message?.includes(explanation)) {
    error.message += `\n\n${explanation}\n`;
  }
}

/**
 * `staleKV` for the server whose address `serverUrl` gives.
 * @param {() => string | Promise<string>} serverUrl
 * @param {import("./vitest.js").Options} options
 */
export async function sessionOfTest(serverUrl, { onTestFinished, ...options } = {}) {
  let store;
  async function finish({ task }) {
    // Among concurrent tests, Vitest's global hook can belong to any of them.
    if (!store || (!onTestFinished && isConcurrent(task))) return;
    await explainFailure(store, task);
    if (options.session === undefined) await store.close();
  }

  try {
    (onTestFinished ?? vitest.onTestFinished)(finish);
  } catch {
    // Outside of a test, the session lives as long as the server.
  }

  store = openSession(await serverUrl(), options);
  return store;
}
