// Valid and invalid KV calls for differential testing of two `KVNamespace` implementations.
const bytes = new Uint8Array([0, 255, 128, 10]);
const trickyKey = "a b/c?ü+%2e&#😀";

const CALLS = [
  (kv) => kv.get("missing"),
  (kv) => kv.getWithMetadata("missing"),
  (kv) => kv.get("missing", "blob"),
  (kv) => kv.put("text", "\ufeffé😀"),
  (kv) => kv.get("text"),
  (kv) => kv.get("text", { cacheTtl: 90.5 }),
  (kv) => kv.get("text", { cacheTtl: 5 }),
  (kv) => kv.get("text", "blob"),
  (kv) => kv.get("text", "json").catch((error) => error.name),
  (kv) => kv.put("text", "too soon"),
  (kv) => kv.put(trickyKey, '{"a":1}', { metadata: { city: "Zürich 東京" } }),
  (kv) => kv.getWithMetadata(trickyKey, { type: "json" }),
  (kv) => kv.put("view", bytes.subarray(1, 3)),
  (kv) => kv.get("view", "arrayBuffer"),
  (kv) => kv.put("buffer", bytes.buffer, { metadata: null }),
  (kv) => kv.get("buffer", "stream"),
  (kv) => kv.put("stream", new Response("streamed").body, { metadata: 0 }),
  (kv) => kv.getWithMetadata("stream"),
  (kv) => kv.put("empty", ""),
  (kv) => kv.get("empty"),
  (kv) => kv.get("empty", "stream"),
  (kv) => kv.put(7, 8),
  (kv) => kv.get(7),
  (kv) => kv.put("null", null),
  (kv) => kv.get("null"),
  (kv) => kv.put("undefined", undefined),
  (kv) => kv.get("undefined"),
  (kv) => kv.put("edgelag", "a key like a path of the server"),
  (kv) => kv.get("edgelag"),
  (kv) => kv.put("object", { a: 1 }),
  (kv) => kv.get(""),
  (kv) => kv.put(".", "x"),
  (kv) => kv.delete(".."),
  (kv) => kv.get("é".repeat(256)),
  (kv) => kv.get("é".repeat(257)),
  (kv) => kv.put("k".repeat(513), "x"),
  (kv) => kv.delete("k".repeat(513)),
  (kv) => kv.put("big", "x", { metadata: "é".repeat(512) }),
  (kv) => kv.put("big", "x", { metadata: "é".repeat(200) }),
  (kv) => kv.getWithMetadata("big"),
  (kv) => kv.put("ttl", "x", { expirationTtl: 59.9 }),
  (kv) => kv.put("ttl", "x", { expirationTtl: 0 }),
  (kv) => kv.put("ttl", "x", { expirationTtl: -1 }),
  (kv) => kv.put("ttl", "x", { expiration: 1000 }),
  (kv) => kv.get(["text", "missing", trickyKey]),
  (kv) => kv.getWithMetadata([trickyKey, "missing"], "json"),
  (kv) => kv.get(["text"], "json"),
  (kv) => kv.get(["text"], "stream"),
  (kv) => kv.get(["text"], { cacheTtl: 5 }),
  (kv) => kv.get([]),
  (kv) => kv.get([""]),
  (kv) => kv.get(Array.from({ length: 101 }, (_, n) => `k${n}`)),
  (kv) => kv.list(),
  (kv) => kv.list({ prefix: "a b", cursor: null }),
  (kv) => kv.list({ limit: 0 }),
  (kv) => kv.list({ limit: 1001 }),
  (kv) => kv.list({ limit: 2 }).then(({ cursor }) => kv.list({ limit: 2, cursor })),
  (kv) => kv.delete("missing"),
];

/** Converts a call's result to a JSON-serializable form. */
async function describe(value) {
  if (value instanceof ReadableStream) {
    const content = await new Response(value).arrayBuffer();
    return { stream: await describe(content) };
  }
  if (value instanceof ArrayBuffer) return { bytes: [...new Uint8Array(value)] };
  if (value instanceof Map) return { map: [...value] };
  return value === undefined ? "nothing" : { value };
}

/** Runs every call against `kv`, which must start empty, and collects the results and errors. */
export async function outcomes(kv) {
  const results = [];
  for (const [index, call] of CALLS.entries()) {
    const outcome = await call(kv).then(describe, (error) => `${error.name}: ${error.message}`);
    results.push({ call: index, outcome });
  }
  return results;
}
