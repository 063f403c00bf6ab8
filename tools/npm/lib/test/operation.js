// What a request of a KV binding does, and how two answers to a read differ.
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

/** The shortest life of a value in Workers KV, in seconds. */
const MIN_TTL = 60;
/** The most keys in one page of a list. */
const MAX_PAGE = 1000;
/** A report cuts values after this many characters. */
const SHOWN_CHARACTERS = 100;
/** The namespace in a path of the REST API, and what follows it. */
const REST_PATH = /^\/client\/v4\/accounts\/[^/]*\/storage\/kv\/namespaces\/([^/]+)\/(.+)$/s;
const KINDS = { GET: "get", PUT: "write", DELETE: "write" };

/** `URL` would remove keys such as `%2E%2E` from the path. */
function splitPath(path) {
  const [, pathname, query] = /^([^?]*)\??(.*)$/s.exec(path);
  return { pathname, query: new URLSearchParams(query) };
}

/** A request or an answer with another body. */
function withJson(message, body) {
  return { ...message, body: Buffer.from(JSON.stringify(body)) };
}

/**
 * Returns `{ kind, namespace, keys }`, where the key of a list is its prefix; `undefined` for an
 * invalid request.
 */
export function operationOf({ method, path, headers, body }) {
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

/** The part of a read that concerns one of its keys. */
export function requestFor(request, kind, key) {
  if (kind !== "bulk get") return request;
  return withJson(request, { ...JSON.parse(request.body), keys: [key] });
}

/**
 * A put or delete of one key, as `{ namespace, key, request, ttl }`. `ttl` has the seconds until
 * the value expires, if it does. The request can be repeated later, because it names no time of
 * day.
 */
export function writeOf(request, namespace, key) {
  const { pathname, query } = splitPath(request.path);
  const ttl = ttlOf(query.get("expiration_ttl"), query.get("expiration"));

  // An invalid time stays as it is, so that the server's error names it.
  if (!(ttl >= MIN_TTL)) return { namespace, key, request, ttl };
  query.set("expiration_ttl", String(ttl));
  return { namespace, key, request: { ...request, path: `${pathname}?${query}` }, ttl };
}

/** The seconds that a value lives, from either of the two ways to say it. */
function ttlOf(ttl, expiration) {
  if (ttl) return Number(ttl);
  if (expiration) return Number(expiration) - Math.floor(Date.now() / 1000);
  return undefined;
}

/** The writes in a valid request of the REST API, each as from `writeOf`. */
export function restWritesOf(request) {
  const [, encoded, action] = REST_PATH.exec(splitPath(request.path).pathname) ?? [];
  if (request.method === "GET" || !action || action === "bulk/get") return [];

  const namespace = decodeURIComponent(encoded);
  if (action.startsWith("values/")) {
    return [writeOf(request, namespace, decodeURIComponent(action.slice("values/".length)))];
  }

  // A bulk request has status 200 also if its writes fail, so each becomes a request of its own.
  const pathOf = (key) =>
    request.path.replace(/\/bulk(\/delete)?(\?.*)?$/s, () => `/values/${encodeURIComponent(key)}`);
  return JSON.parse(request.body).map((entry) => {
    if (request.method !== "PUT") {
      return writeOf({ method: "DELETE", path: pathOf(entry) }, namespace, entry);
    }

    const ttl = ttlOf(entry.expiration_ttl, entry.expiration);
    const path = pathOf(entry.key) + (ttl ? `?expiration_ttl=${ttl}` : "");
    return writeOf({ method: "PUT", path, ...formOf(entry) }, namespace, entry.key);
  });
}

/** The headers and the body that put an entry of a bulk request. */
function formOf({ value, base64, metadata }) {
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

/** What an answer says about a key, as far as the application can see it. */
export function valueIn({ status, headers, body }, kind, key) {
  if (kind === "get") return status === 404 ? null : { body, metadata: headers["cf-kv-metadata"] };

  const parsed = JSON.parse(body);
  if (kind === "bulk get") return parsed[key];
  // Two servers can compute `expiration` in different seconds.
  return {
    keys: parsed.keys.map(({ expiration: _expiration, ...listed }) => listed),
    cursor: parsed.cursor,
  };
}

/**
 * The lagging answer to a read, with what the current answer says about the `expired` keys. The two
 * stores have different clocks, so a difference in those keys is no staleness.
 */
export function withoutExpiry({ request, kind, key, lagging, current, expired }) {
  if (kind !== "list") return expired.has(key) ? current : lagging;

  const isExpired = ({ name }) => expired.has(name);
  const laggingExpired = valueIn(lagging, kind).keys.filter(isExpired);
  const currentExpired = valueIn(current, kind).keys.filter(isExpired);
  if (isDeepStrictEqual(laggingExpired, currentExpired)) return lagging;

  const laggingPage = JSON.parse(lagging.body);
  const currentPage = JSON.parse(current.body);
  const keys = [
    ...laggingPage.keys.filter((listed) => !isExpired(listed)),
    ...currentPage.keys.filter(isExpired),
  ];
  keys.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));

  // Other keys would move the end of a full page, and only a store can make the cursor for it.
  const limit = Number(splitPath(request.path).query.get("key_count_limit") ?? MAX_PAGE);
  if (laggingPage.cursor || currentPage.cursor || keys.length > limit) return current;

  return withJson(lagging, { ...laggingPage, keys });
}

/** The answer with the current values, except for each `{ key, lagging }` of `stale`. */
export function combine(kind, current, stale) {
  if (stale.length === 0) return current;
  if (kind !== "bulk get") return stale[0].lagging;

  const values = JSON.parse(current.body);
  for (const { key, lagging } of stale) values[key] = valueIn(lagging, kind, key);
  return withJson(current, values);
}

/** A value of `valueIn` in a few words. */
export function describe(kind, value) {
  const text = textOf(kind, value);
  const shown = text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
  // Values can contain commands for the terminal.
  return shown.replace(/\p{Cc}/gu, " ");
}

function textOf(kind, value) {
  if (value === null) return "not found";
  if (kind === "bulk get") return JSON.stringify(value);
  if (kind === "list") return JSON.stringify(value.keys.map((key) => key.name));
  return value.metadata ? `${value.body} with metadata ${value.metadata}` : `${value.body}`;
}
