// Parses KV requests and normalizes responses so that reads from two stores can be compared.
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

/** The minimum expiration TTL that Workers KV accepts, in seconds. */
const MIN_TTL = 60;
/** The maximum number of keys per list page. */
const MAX_PAGE_SIZE = 1000;
/** Reports truncate values longer than this. */
const MAX_DISPLAY_CHARS = 100;
/** Matches a REST API path, capturing the namespace and the remaining path. */
const REST_PATH = /^\/client\/v4\/accounts\/[^/]*\/storage\/kv\/namespaces\/([^/]+)\/(.+)$/s;
const KINDS = { GET: "get", PUT: "write", DELETE: "write" };

/** Splits off the query string. Avoids `URL`, which would normalize away keys like `%2E%2E`. */
function splitPath(path) {
  const [, pathname, query] = /^([^?]*)\??(.*)$/s.exec(path);
  return { pathname, query: new URLSearchParams(query) };
}

/** Copies a request or response, replacing its body with `body` encoded as JSON. */
function withJson(message, body) {
  return { ...message, body: Buffer.from(JSON.stringify(body)) };
}

/**
 * Parses a binding request into `{ kind, namespace, keys }`, or returns `undefined` if invalid.
 * For a list, `keys` holds just the prefix.
 */
export function parseOperation({ method, path, headers, body }) {
  const namespace = headers["el-namespace"] ?? "kv";
  const { pathname, query } = splitPath(path);
  if (method === "GET" && pathname === "/") {
    return { kind: "list", namespace, keys: [query.get("prefix") ?? ""] };
  }

  try {
    if (method === "POST" && pathname === "/bulk/get") {
      const keys = [...new Set(JSON.parse(body).keys.map(String))];
      return keys.length > 0 ? { kind: "bulk get", namespace, keys } : undefined;
    }

    const kind = KINDS[method];
    return kind && { kind, namespace, keys: [decodeURIComponent(pathname.slice(1))] };
  } catch {
    return undefined;
  }
}

/** Narrows a bulk get to a single key. Returns other requests unchanged. */
export function requestFor(request, kind, key) {
  if (kind !== "bulk get") return request;
  return withJson(request, { ...JSON.parse(request.body), keys: [key] });
}

/**
 * Converts a single-key put or delete into a replayable `{ namespace, key, request, ttl }`.
 * Absolute expirations become relative TTLs, so a replay doesn't depend on wall-clock time. `ttl`
 * is in seconds, or `undefined` if the value never expires.
 */
export function parseWrite(request, namespace, key) {
  const { pathname, query } = splitPath(request.path);
  const ttl = resolveTtl(query.get("expiration_ttl"), query.get("expiration"));

  // Pass an invalid expiration through, so the server's error quotes the original value.
  if (!(ttl >= MIN_TTL)) return { namespace, key, request, ttl };
  query.set("expiration_ttl", String(ttl));
  return { namespace, key, request: { ...request, path: `${pathname}?${query}` }, ttl };
}

/** Returns the TTL in seconds, given either a relative `ttl` or a Unix `expiration` time. */
function resolveTtl(ttl, expiration) {
  if (ttl) return Number(ttl);
  if (expiration) return Number(expiration) - Math.floor(Date.now() / 1000);
  return undefined;
}

/** Extracts the writes from a valid REST API request, in `parseWrite` format. */
export function parseRestWrites(request) {
  const [, encoded, action] = REST_PATH.exec(splitPath(request.path).pathname) ?? [];
  if (request.method === "GET" || !action || action === "bulk/get") return [];

  const namespace = decodeURIComponent(encoded);
  if (action.startsWith("values/")) {
    return [parseWrite(request, namespace, decodeURIComponent(action.slice("values/".length)))];
  }

  // A bulk request returns 200 even when its writes fail, so split it into one request per key.
  const keyPath = (key) =>
    request.path.replace(/\/bulk(\/delete)?(\?.*)?$/s, () => `/values/${encodeURIComponent(key)}`);
  return JSON.parse(request.body).map((entry) => {
    if (request.method !== "PUT") {
      return parseWrite({ method: "DELETE", path: keyPath(entry) }, namespace, entry);
    }

    const ttl = resolveTtl(entry.expiration_ttl, entry.expiration);
    const path = keyPath(entry.key) + (ttl ? `?expiration_ttl=${ttl}` : "");
    return parseWrite({ method: "PUT", path, ...toMultipart(entry) }, namespace, entry.key);
  });
}

/** Encodes one bulk put entry as multipart form headers and body. */
function toMultipart({ value, base64, metadata }) {
  const boundary = randomUUID();
  const part = (name, bytes) => [
    `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`,
    bytes,
    "\r\n",
  ];

  const pieces = part("value", Buffer.from(value, base64 ? "base64" : "utf8"));
  if (metadata != null) pieces.push(...part("metadata", JSON.stringify(metadata)));
  pieces.push(`--${boundary}--\r\n`);

  const headers = { "content-type": `multipart/form-data; boundary=${boundary}` };
  return { headers, body: Buffer.concat(pieces.map((piece) => Buffer.from(piece))) };
}

/** Extracts the application-visible value for `key` from a read response. */
export function extractValue({ status, headers, body }, kind, key) {
  if (kind === "get") return status === 404 ? null : { body, metadata: headers["cf-kv-metadata"] };

  const parsed = JSON.parse(body);
  if (kind === "bulk get") return parsed[key];
  // Drop `expiration`: the two servers may compute it on either side of a second boundary.
  return {
    keys: parsed.keys.map(({ expiration: _expiration, ...entry }) => entry),
    cursor: parsed.cursor,
  };
}

/**
 * Returns the `lagging` response with the `expired` keys taken from `current` instead. The two
 * stores' clocks drift apart, so a mismatch on those keys doesn't count as staleness.
 */
export function withoutExpiry({ request, kind, key, lagging, current, expired }) {
  if (kind !== "list") return expired.has(key) ? current : lagging;

  const isExpired = ({ name }) => expired.has(name);
  const laggingExpired = extractValue(lagging, kind).keys.filter(isExpired);
  const currentExpired = extractValue(current, kind).keys.filter(isExpired);
  if (isDeepStrictEqual(laggingExpired, currentExpired)) return lagging;

  const laggingPage = JSON.parse(lagging.body);
  const currentPage = JSON.parse(current.body);
  const keys = [
    ...laggingPage.keys.filter((entry) => !isExpired(entry)),
    ...currentPage.keys.filter(isExpired),
  ];
  keys.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));

  // Merging could shift a page boundary, and only the server can issue the matching cursor.
  const limit = Number(splitPath(request.path).query.get("key_count_limit") ?? MAX_PAGE_SIZE);
  if (laggingPage.cursor || currentPage.cursor || keys.length > limit) return current;

  return withJson(lagging, { ...laggingPage, keys });
}

/** Overlays the `{ key, lagging }` entries in `stale` onto the `current` response. */
export function combine(kind, current, stale) {
  if (stale.length === 0) return current;
  if (kind !== "bulk get") return stale[0].lagging;

  const values = JSON.parse(current.body);
  for (const { key, lagging } of stale) values[key] = extractValue(lagging, kind, key);
  return withJson(current, values);
}

/** Formats an `extractValue` result as a short, single-line string. */
export function describe(kind, value) {
  const text = formatValue(kind, value);
  const truncated = text.length > MAX_DISPLAY_CHARS ? `${text.slice(0, MAX_DISPLAY_CHARS)}…` : text;
  // Blank out control characters so that values can't inject terminal escape sequences.
  return truncated.replace(/\p{Cc}/gu, " ");
}

function formatValue(kind, value) {
  if (value === null) return "not found";
  if (kind === "bulk get") return JSON.stringify(value);
  if (kind === "list") return JSON.stringify(value.keys.map((key) => key.name));
  return value.metadata ? `${value.body} with metadata ${value.metadata}` : `${value.body}`;
}
