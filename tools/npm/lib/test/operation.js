// What a request of a KV binding does, and how two answers to a read differ.

/** Returns `{ kind, namespace, keys }`, where the key of a list is its prefix; `undefined` for an invalid request. */
export function operationOf({ method, path, headers, body }) {
  const namespace = headers["el-namespace"] ?? "kv";
  // `URL` would remove keys such as `%2E%2E` from the path.
  const [, name, query] = /^\/?([^?]*)\??(.*)$/s.exec(path);
  try {
    if (method === "GET" && name === "") {
      return { kind: "list", namespace, keys: [new URLSearchParams(query).get("prefix") ?? ""] };
    }
    if (method === "POST" && name === "bulk/get") {
      const keys = JSON.parse(body).keys.map(String);
      return keys.length > 0 ? { kind: "bulk get", namespace, keys } : undefined;
    }
    const kind = { GET: "get", PUT: "write", DELETE: "write" }[method];
    return kind && { kind, namespace, keys: [decodeURIComponent(name)] };
  } catch {
    return undefined;
  }
}

/** What an answer says about each key, as far as the application can see it. */
export function valuesIn({ kind, keys }, { status, headers, body }) {
  if (kind === "get") return [status === 404 ? null : { body, metadata: headers["cf-kv-metadata"] }];
  const parsed = JSON.parse(body);
  if (kind === "bulk get") return keys.map((key) => parsed[key]);
  // Two servers can compute `expiration` in different seconds.
  return [{ keys: parsed.keys.map(({ expiration, ...key }) => key), cursor: parsed.cursor }];
}

/** The answer with the current values, except for `staleKeys`. */
export function combine({ kind }, lagging, current, staleKeys) {
  if (staleKeys.length === 0) return current;
  if (kind !== "bulk get") return lagging;
  const [old, values] = [lagging, current].map(({ body }) => JSON.parse(body));
  for (const key of staleKeys) values[key] = old[key];
  return { ...current, body: Buffer.from(JSON.stringify(values)) };
}

/** A value of `valuesIn` in a few words. */
export function describe(kind, value) {
  if (value === null) return "not found";
  const text =
    kind === "get"
      ? `${value.body}${value.metadata ? ` with metadata ${value.metadata}` : ""}`
      : JSON.stringify(kind === "list" ? value.keys.map((key) => key.name) : value);
  // Values can contain commands for the terminal.
  return (text.length > 100 ? `${text.slice(0, 100)}…` : text).replace(/\p{Cc}/gu, " ");
}
