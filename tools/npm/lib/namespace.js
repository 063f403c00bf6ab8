// A KV namespace outside of workerd's bindings. It sends the same requests as a binding, and has
// the same results and errors: test/namespace.test.js compares them.

// Tests of Workers often replace the global function.
const fetch = globalThis.fetch.bind(globalThis);

const KEY_BYTES = 512;
const METADATA_BYTES = 1024;

/** `response.text()` makes workerd warn about the content type. */
async function readText(response) {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return decoder.decode(await response.arrayBuffer());
}

/** How to read a value, for each `type` of `get`. */
const READERS = {
  text: readText,
  json: async (response) => JSON.parse(await readText(response)),
  arrayBuffer: (response) => response.arrayBuffer(),
  stream: (response) => response.body,
};

// Headers are UTF-8 in workerd. Elsewhere, each character of a header is one byte.
const hasTextHeaders = typeof globalThis.WebSocketPair === "function";
const utf8 = (text) => new TextEncoder().encode(text);

function toHeader(text) {
  if (hasTextHeaders) return text;
  return Array.from(utf8(text), (byte) => String.fromCharCode(byte)).join("");
}

function fromHeader(header) {
  if (hasTextHeaders) return header;
  const bytes = Uint8Array.from(header, (character) => character.charCodeAt(0));
  return new TextDecoder().decode(bytes);
}

/** Sends a request to the server. Parameters without a value are left out. */
export async function send(url, path, { query = {}, headers = {}, ...request }) {
  const given = Object.entries(query).filter(([, value]) => value != null);
  const target = `${path}?${new URLSearchParams(given)}`;
  const encoded = Object.entries(headers).map(([name, value]) => [name, toHeader(value)]);

  try {
    return await fetch(new URL(target, url), { ...request, headers: encoded, duplex: "half" });
  } catch (cause) {
    const reason = cause.cause?.message ?? cause.message;
    throw new Error(`the request to edgelag serve at ${url} failed: ${reason}`, { cause });
  }
}

/** The headers that say where the operations of a binding enter. */
export function headersOf({ location, namespace, session }) {
  const headers = { "EL-Location": location, "EL-Namespace": namespace };
  if (session) headers["EL-Session"] = session;
  return headers;
}

/** The path of a key. Throws the error of a binding if the key is invalid. */
function pathOf(method, key) {
  key = String(key).toWellFormed();
  if (key === "") throw new TypeError("Key name cannot be empty.");
  if (key === "." || key === "..") throw new TypeError(`"${key}" is not allowed as a key name.`);

  const { length } = utf8(key);
  if (length > KEY_BYTES) {
    throw new Error(
      `KV ${method} failed: 414 UTF-8 encoded length of ${length} ` +
        `exceeds key length limit of ${KEY_BYTES}.`,
    );
  }

  return `/${encodeURIComponent(key)}`;
}

/** The body of a put. Throws the error of a binding if the value has a wrong type. */
function bodyOf(value) {
  const isPrimitive = Object(value) !== value;
  if (isPrimitive) return String(value);

  // `instanceof` fails for objects from another context, which some pools of Vitest create.
  const type = Object.prototype.toString.call(value);
  const isBytes = ArrayBuffer.isView(value) || type === "[object ArrayBuffer]";
  if (isBytes || type === "[object ReadableStream]") return value;

  throw new TypeError(
    "KV put() accepts only strings, ArrayBuffers, ArrayBufferViews, and ReadableStreams as values.",
  );
}

/**
 * workerd warns about headers outside of ASCII. Escapes avoid that, but must not make the metadata
 * exceed its limit.
 */
function metadataText(metadata) {
  const text = JSON.stringify(metadata);
  const escaped = text.replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return escaped.length <= METADATA_BYTES ? escaped : text;
}

/** Bindings drop the fraction of a number, as in `Date.now() / 1000 + 60`. */
function whole(number) {
  if (number === undefined) return undefined;
  return Math.trunc(Number(number)) || 0;
}

/** The options of a get, which can also be only its type. */
function readOptions(options) {
  if (typeof options === "string") return { type: options };
  return options ?? {};
}

/** Throws the error of a binding unless the operation has succeeded. */
async function check(operation, response) {
  if (response.ok) return;

  const message = (await response.text()).trimEnd();
  throw new Error(`KV ${operation} failed: ${response.status} ${message}`);
}

/** A `KVNamespace` whose requests go to `request(path, options)`. */
export class Namespace {
  #request;

  constructor(request) {
    this.#request = request;
  }

  async get(key, options) {
    if (Array.isArray(key)) return this.#getSeveral(key, options, { withMetadata: false });

    const { value } = await this.#getOne(key, options);
    return value;
  }

  async getWithMetadata(key, options) {
    if (Array.isArray(key)) return this.#getSeveral(key, options, { withMetadata: true });
    return this.#getOne(key, options);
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

    const body = bodyOf(value);
    const response = await this.#request(path, { method: "PUT", query, headers, body });
    await check("PUT", response);
  }

  async delete(key) {
    const path = pathOf("DELETE", key);
    const response = await this.#request(path, { method: "DELETE", query: { urlencoded: true } });
    await check("DELETE", response);
  }

  async list(options) {
    const { limit, prefix, cursor } = options ?? {};
    const query = { key_count_limit: whole(limit) > 0 ? whole(limit) : null, prefix, cursor };
    const response = await this.#request("/", { query });
    await check("GET", response);

    const page = await response.json();
    for (const key of page.keys) {
      if ("metadata" in key) key.metadata = JSON.parse(key.metadata);
    }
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

  async #getSeveral(keys, options, { withMetadata }) {
    const { type, cacheTtl } = readOptions(options);
    const body = JSON.stringify({
      keys: keys.map(String),
      type,
      withMetadata,
      cacheTtl: whole(cacheTtl),
    });

    const response = await this.#request("/bulk/get", { method: "POST", body });
    await check("GET_BULK", response);
    return new Map(Object.entries(await response.json()));
  }
}
