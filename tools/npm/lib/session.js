// The client for a server session, which isolates a test by giving it its own data and clock.
// Implements `Store` from vitest.d.ts and runs in both Node.js and workerd.
import { Namespace, routingHeaders, send } from "./namespace.js";

/** The message `why()` returns when the log has no stale reads. */
export const NO_STALE_READ = "No get has returned a stale value.";

/** Formats a blank line, a title, and a bulleted list. Returns no lines if `items` is empty. */
function section(title, items) {
  if (items.length === 0) return [];
  return ["", title, ...items.map((item) => `  - ${item}`)];
}

/** Formats the server's stale-read explanation as plain text. */
function formatExplanation(read, { events, changes, advice }) {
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

/** Opens a session on the server at `url`. */
export function openSession(
  url,
  { session = String(crypto.randomUUID()), namespace: defaultNamespace = "kv" } = {},
) {
  let isClosed = false;

  function request(path, options) {
    // Fail fast. Otherwise the server silently creates an empty session, which is hard to debug.
    if (isClosed) {
      throw new Error(
        "this store has ended. To share a store between tests, call staleKV() outside of them.",
      );
    }
    return send(url, path, options);
  }

  /** Calls an `/edgelag/` control endpoint and returns the parsed JSON response. */
  async function control(method, path, query) {
    const headers = session ? { "EL-Session": session } : {};
    const response = await request(`/edgelag/${path}`, { method, query, headers });
    if (response.ok) return response.json();

    const message = (await response.text()).trimEnd();
    throw new Error(`edgelag: ${path} failed: ${message}`);
  }

  function at(location, namespace = defaultNamespace) {
    const entryPoint = routingHeaders({ location, namespace, session });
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

    return formatExplanation(read, await control("GET", "why", { id: read.id }));
  }

  async function close() {
    if (!isClosed) await reset();
    isClosed = true;
  }

  return { paris: at("CDG"), tokyo: at("NRT"), at, advance, why, log, reset, close };
}
