// A session of the server: a store with its own values and clock. See vitest.d.ts. Runs in Node.js
// and in workerd.
import { Namespace, headersOf, send } from "./namespace.js";

/** What `why` returns without a stale read. */
export const NO_STALE_READ = "No get has returned a stale value.";

/** A titled list after an empty line, or nothing if it has no items. */
function section(title, items) {
  if (items.length === 0) return [];
  return ["", title, ...items.map((item) => `  - ${item}`)];
}

/** The server's explanation of a stale read, as text. */
function explanationText(read, { events, changes, advice }) {
  const returned = read.version === 0 ? "no value" : `version ${read.version}`;
  const headline =
    `Stale read of ${JSON.stringify(read.key)} in ${read.location}: ` +
    `${returned} instead of version ${read.newest} (${read.cause}).`;

  return [
    headline,
    ...section("What happened:", events),
    ...section("With other settings:", changes),
    ...section("What you can do:", advice),
  ].join("\n");
}

/** Opens a session of the server at `url`. */
export function openSession(
  url,
  { session = String(crypto.randomUUID()), namespace: defaultNamespace = "kv" } = {},
) {
  let isClosed = false;

  function request(path, options) {
    // The server would start an empty session, and the test would fail for no visible reason.
    if (isClosed) {
      throw new Error(
        "this store has ended. To share a store between tests, call staleKV() outside of them.",
      );
    }
    return send(url, path, options);
  }

  /** Calls a path below `/edgelag/`, and resolves to its JSON. */
  async function control(method, path, query) {
    const headers = session ? { "EL-Session": session } : {};
    const response = await request(`/edgelag/${path}`, { method, query, headers });
    if (response.ok) return response.json();

    const message = (await response.text()).trimEnd();
    throw new Error(`edgelag: ${path} failed: ${message}`);
  }

  function at(location, namespace = defaultNamespace) {
    const entryPoint = headersOf({ location, namespace, session });
    return new Namespace((path, options) =>
      request(path, { ...options, headers: { ...options.headers, ...entryPoint } }),
    );
  }

  function log() {
    return control("GET", "log");
  }

  async function reset() {
    await control("POST", "reset");
  }

  async function advance(seconds) {
    await control("POST", "advance", { seconds });
  }

  async function why() {
    const operations = await log();
    const read = operations.findLast((operation) => operation.stale);
    if (!read) return NO_STALE_READ;

    return explanationText(read, await control("GET", "why", { id: read.id }));
  }

  async function close() {
    if (!isClosed) await reset();
    isClosed = true;
  }

  return { paris: at("CDG"), tokyo: at("NRT"), at, advance, why, log, reset, close };
}
