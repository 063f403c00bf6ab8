// Scopes a session to the running test. When the test ends, a hook explains any failure and closes
// the session.
import * as vitest from "vitest";
import { NO_STALE_READ, openSession } from "./session.js";

const isConcurrent = (task) => Boolean(task && (task.concurrent || isConcurrent(task.suite)));

/** Appends an explanation of the last stale read to a failed test's error message. */
async function explainFailure(store, task) {
  const error = task.result?.errors?.[0];
  if (!error) return;

  // Swallow errors from `why()` so they don't mask the test failure.
  const explanation = await store.why().catch(() => NO_STALE_READ);
  if (explanation !== NO_STALE_READ && !error.message?.includes(explanation)) {
    error.message += `\n\n${explanation}\n`;
  }
}

/**
 * Implements `staleKV` against the server at `serverUrl()`.
 * @param {() => string | Promise<string>} serverUrl
 * @param {import("./vitest.js").Options} options
 */
export async function openTestSession(serverUrl, { onTestFinished, ...options } = {}) {
  let store;
  async function finish({ task }) {
    // With concurrent tests, Vitest's global hook may have attached to the wrong test.
    if (!store || (!onTestFinished && isConcurrent(task))) return;
    await explainFailure(store, task);
    if (options.session === undefined) await store.close();
  }

  try {
    (onTestFinished ?? vitest.onTestFinished)(finish);
  } catch {
    // Registering the hook throws outside a test. The session then lasts until the server exits.
  }

  store = openSession(await serverUrl(), options);
  return store;
}
