// A session of the server: a store with its own values and clock. See vitest.d.ts. Runs in Node.js and in workerd.
import { Namespace, headersOf, send } from "./namespace.js";

/** What `why` returns without a stale read. */
export const NO_STALE_READ = "No get has returned a stale value.";

function explanationText(read, { events, changes, advice }) {
  const list = (title, lines) =>
    lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  - ${line}`)];
  const returned = read.version === 0 ? "no value" : `version ${read.version}`;
  return [
    `Stale read of ${JSON.stringify(read.key)} in ${read.location}: ${returned} instead of version ${read.newest} (${read.cause}).`,
    ...list("What happened:", events),
    ...list("With other settings:", changes),
    ...list("What you can do:", advice),
  ].join("\n");
}

/** Opens a session of the server at `url`. */
export function openSession(
  url,
  { session = crypto.randomUUID(), namespace: defaultNamespace = "kv" } = {},
) {
  let isClosed = false;

  function request(path, options) {
    // The server would start an empty session, and the test would fail for no visible reason.
    if (isClosed)
      throw new Error(
        "this store has ended. To share a store between tests, call staleKV() outside of them.",
      );
    return send(url, path, options);
  }

  async function control(method, path, query) {
    const response = await request(`/edgelag/${path}`, {
      method,
      query,
      headers: session ? { "EL-Session": session } : {},
    });
    if (!response.ok)
      throw new Error(`edgelag: ${path} failed: ${(await response.text()).trimEnd()}`);
    return response.json();
  }

  function at(location, namespace = defaultNamespace) {
    const place = headersOf({ location, namespace, session });
    return new Namespace((path, options) =>
      request(path, { ...options, headers: { ...options.headers, ...place } }),
    );
  }

  const log = () => control("GET", "log");
  const reset = async () => void (await control("POST", "reset"));

  async function why() {
    const read = (await log()).findLast((operation) => operation.stale);
    return read
      ? explanationText(read, await control("GET", "why", { id: read.id }))
      : NO_STALE_READ;
  }

  async function close() {
    if (!isClosed) await reset();
    isClosed = true;
  }

  const advance = async (seconds) => void (await control("POST", "advance", { seconds }));
  return { paris: at("CDG"), tokyo: at("NRT"), at, advance, why, log, reset, close };
}
