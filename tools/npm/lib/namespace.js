// A KV namespace outside of workerd's bindings. It sends the same requests as a binding, and has the same results and
// errors: test/namespace.test.js compares them.

// Tests of Workers often replace the global function.
const fetch = globalThis.fetch.bind(globalThis);

const KEY_BYTES = 512;
const METADATA_BYTES = 1024;

// `response.text()` makes workerd warn about the content type.
const readText = async (response) =>
  new TextDecoder("utf-8", { ignoreBOM: true }).decode(await response.arrayBuffer());
const READERS = {
  text: readText,
  json: async (response) => JSON.parse(await readText(response)),
  arrayBuffer: (response) => response.arrayBuffer(),
  stream: (response) => response.body,
};

// Headers are UTF-8 in workerd. Elsewhere, each character of a header is one byte.
const hasTextHeaders = typeof WebSocketPair === "function";
const utf8 = (text) => new TextEncoder().encode(text);
const toHeader = (text) =>
  hasTextHeaders ? text : Array.from(utf8(text), (byte) => String.fromCharCode(byte)).join("");
const fromHeader = (text) =>
  hasTextHeaders ? text : new TextDecoder().decode(Uint8Array.from(text, (c) => c.charCodeAt(0)));

/** Sends a request to the server. Parameters without a value are left out. */
export async function send(url, path, { query = {}, headers = {}, ...request }) {
  const parameters = new URLSearchParams(
    Object.entries(query).filter(([, value]) => value != null),
  );
  const encoded = Object.entries(headers).map(([name, value]) => [name, toHeader(value)]);
  try {
    return await fetch(new URL(`${path}?${parameters}`, url), {
      ...request,
      headers: encoded,
      duplex: "half",
    });
  } catch (cause) {
    throw new Error(
      `the request to edgelag serve at ${url} failed: ${cause.cause?.message ?? cause.message}`,
      { cause },
    );
  }
}

/** The headers that say where the operations of a binding enter. */
export const headersOf = ({ location, namespace, session }) => ({
  "EL-Location": location,
  "EL-Namespace": namespace,
  ...(session && { "EL-Session": session }),
});

function pathOf(method, key) {
  key = String(key).toWellFormed();
  if (key === "") throw new TypeError("Key name cannot be empty.");
  if (key === "." || key === "..") throw new TypeError(`"${key}" is not allowed as a key name.`);
  const { length } = utf8(key);
  if (length > KEY_BYTES) {
    throw new Error(
      `KV ${method} failed: 414 UTF-8 encoded length of ${length} exceeds key length limit of ${KEY_BYTES}.`,
    );
  }
  return `/${encodeURIComponent(key)}`;
}

function bodyOf(value) {
  if (Object(value) !== value) return String(value);
  // `instanceof` fails for objects from another context, which some pools of Vitest create.
  const type = Object.prototype.toString.call(value);
  if (
    ArrayBuffer.isView(value) ||
    type === "[object ArrayBuffer]" ||
    type === "[object ReadableStream]"
  )
    return value;
  throw new TypeError(
    "KV put() accepts only strings, ArrayBuffers, ArrayBufferViews, and ReadableStreams as values.",
  );
}

/** workerd warns about headers outside of ASCII. Escapes avoid that, but must not make the metadata exceed its limit. */
function metadataText(metadata) {
  const text = JSON.stringify(metadata);
  const escaped = text.replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return escaped.length <= METADATA_BYTES ? escaped : text;
}

/** Bindings drop the fraction of a number, as in `Date.now() / 1000 + 60`. */
const whole = (number) => (number === undefined ? undefined : Math.trunc(Number(number)) || 0);

const readOptions = (options) =>
  typeof options === "string" ? { type: options } : (options ?? {});

async function check(operation, response) {
  if (response.ok) return response;
  throw new Error(
    `KV ${operation} failed: ${response.status} ${(await response.text()).trimEnd()}`,
  );
}

/** A `KVNamespace` whose requests go to `request(path, options)`. */
export class Namespace {
  #request;

  constructor(request) {
    this.#request = request;
  }

  async get(key, options) {
    return Array.isArray(key)
      ? this.#getSeveral(key, options, false)
      : (await this.#getOne(key, options)).value;
  }

  async getWithMetadata(key, options) {
    return Array.isArray(key) ? this.#getSeveral(key, options, true) : this.#getOne(key, options);
  }

  async put(key, value, options) {
    const { expiration, expirationTtl, metadata } = options ?? {};
    const path = pathOf("PUT", key);
    const query = {
      urlencoded: true,
      expiration: whole(expiration),
      expiration_ttl: whole(expirationTtl),
    };
    const headers = metadata == null ? {} : { "CF-KV-Metadata": metadataText(metadata) };
    await check(
      "PUT",
      await this.#request(path, { method: "PUT", query, headers, body: bodyOf(value) }),
    );
  }

  async delete(key) {
    await check(
      "DELETE",
      await this.#request(pathOf("DELETE", key), { method: "DELETE", query: { urlencoded: true } }),
    );
  }

  async list(options) {
    const { limit, prefix, cursor } = options ?? {};
    const query = { key_count_limit: whole(limit) > 0 ? whole(limit) : null, prefix, cursor };
    const response = await check("GET", await this.#request("/", { query }));
    const page = await response.json();
    for (const key of page.keys) if ("metadata" in key) key.metadata = JSON.parse(key.metadata);
    return { ...page, cacheStatus: response.headers.get("CF-Cache-Status") };
  }

  async #getOne(key, options) {
    const { type = "text", cacheTtl } = readOptions(options);
    const response = await this.#request(pathOf("GET", key), {
      query: { urlencoded: true, cache_ttl: whole(cacheTtl) },
    });
    const cacheStatus = response.headers.get("CF-Cache-Status");
    if (response.status === 404) return { value: null, metadata: null, cacheStatus };
    await check("GET", response);
    if (!Object.hasOwn(READERS, type)) {
      throw new TypeError(
        'Unknown response type. Possible types are "text", "arrayBuffer", "json", and "stream".',
      );
    }
    const metadata = JSON.parse(fromHeader(response.headers.get("CF-KV-Metadata") ?? "null"));
    return { value: await READERS[type](response), metadata, cacheStatus };
  }

  async #getSeveral(keys, options, withMetadata) {
    const { type, cacheTtl } = readOptions(options);
    const body = JSON.stringify({
      keys: keys.map(String),
      type,
      withMetadata,
      cacheTtl: whole(cacheTtl),
    });
    const response = await check(
      "GET_BULK",
      await this.#request("/bulk/get", { method: "POST", body }),
    );
    return new Map(Object.entries(await response.json()));
  }
}
