// A `KVNamespace` client for code that has no native workerd binding. Requests, results, and errors
// match the native binding, and test/namespace.test.js compares the two.

// Capture `fetch` at load time, since Worker tests often stub the global.
const fetch = globalThis.fetch.bind(globalThis);

const MAX_KEY_BYTES = 512;
const MAX_METADATA_BYTES = 1024;

/** Decodes the body as UTF-8, avoiding workerd's content type warning for `response.text()`. */
async function readText(response) {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return decoder.decode(await response.arrayBuffer());
}

/** Body decoders, keyed by the `type` option passed to `get`. */
const READERS = {
  text: readText,
  json: async (response) => JSON.parse(await readText(response)),
  arrayBuffer: (response) => response.arrayBuffer(),
  stream: (response) => response.body,
};

// workerd encodes header strings as UTF-8. Other runtimes map each character to a single byte.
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

/** Sends a request to the server, omitting null and undefined query parameters. */
export async function send(url, path, { query = {}, headers = {}, ...request }) {
  const params = Object.entries(query).filter(([, value]) => value != null);
  const target = `${path}?${new URLSearchParams(params)}`;
  const encoded = Object.entries(headers).map(([name, value]) => [name, toHeader(value)]);

  try {
    return await fetch(new URL(target, url), { ...request, headers: encoded, duplex: "half" });
  } catch (cause) {
    const reason = cause.cause?.message ?? cause.message;
    throw new Error(`the request to edgelag serve at ${url} failed: ${reason}`, { cause });
  }
}

/** Builds the headers that route a request to a location, namespace, and session. */
export function routingHeaders({ location, namespace, session }) {
  const headers = { "EL-Location": location, "EL-Namespace": namespace };
  if (session) headers["EL-Session"] = session;
  return headers;
}

/** Returns the URL path for `key`. Rejects invalid keys with the same errors as workerd. */
function keyPath(method, key) {
  key = String(key).toWellFormed();
  if (key === "") throw new TypeError("Key name cannot be empty.");
  if (key === "." || key === "..") throw new TypeError(`"${key}" is not allowed as a key name.`);

  const { length } = utf8(key);
  if (length > MAX_KEY_BYTES) {
    throw new Error(
      `KV ${method} failed: 414 UTF-8 encoded length of ${length} ` +
        `exceeds key length limit of ${MAX_KEY_BYTES}.`,
    );
  }

  return `/${encodeURIComponent(key)}`;
}

/** Converts `value` to a PUT body. Rejects unsupported types with the same error as workerd. */
function toBody(value) {
  const isPrimitive = Object(value) !== value;
  if (isPrimitive) return String(value);

  // Some Vitest pools run tests in a separate VM context, and `instanceof` fails across contexts.
  const type = Object.prototype.toString.call(value);
  const isBytes = ArrayBuffer.isView(value) || type === "[object ArrayBuffer]";
  if (isBytes || type === "[object ReadableStream]") return value;

  throw new TypeError(
    "KV put() accepts only strings, ArrayBuffers, ArrayBufferViews, and ReadableStreams as values.",
  );
}

/**
 * Serializes metadata as a JSON header value. Escapes non-ASCII characters to avoid a workerd
 * warning, unless escaping would exceed the size limit.
 */
function serializeMetadata(metadata) {
  const text = JSON.stringify(metadata);
  const escaped = text.replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return escaped.length <= MAX_METADATA_BYTES ? escaped : text;
}

/** Truncates a number as workerd does, so callers can pass `Date.now() / 1000 + 60`. */
function toInteger(number) {
  if (number === undefined) return undefined;
  return Math.trunc(Number(number)) || 0;
}

/** Expands the `get(key, "json")` shorthand into an options object. */
function normalizeGetOptions(options) {
  if (typeof options === "string") return { type: options };
  return options ?? {};
}

/** Throws a workerd-style KV error if the response status isn't 2xx. */
async function checkStatus(operation, response) {
  if (response.ok) return;

  const message = (await response.text()).trimEnd();
  throw new Error(`KV ${operation} failed: ${response.status} ${message}`);
}

/** A `KVNamespace` that uses `request(path, options)` as its transport. */
export class Namespace {
  #request;

  constructor(request) {
    this.#request = request;
  }

  async get(key, options) {
    if (Array.isArray(key)) return this.#getBulk(key, options, { withMetadata: false });

    const { value } = await this.#getOne(key, options);
    return value;
  }

  async getWithMetadata(key, options) {
    if (Array.isArray(key)) return this.#getBulk(key, options, { withMetadata: true });
    return this.#getOne(key, options);
  }

  async put(key, value, options) {
    const { expiration, expirationTtl, metadata } = options ?? {};
    const path = keyPath("PUT", key);
    const query = {
      urlencoded: true,
      expiration: toInteger(expiration),
      expiration_ttl: toInteger(expirationTtl),
    };
    const headers = metadata == null ? {} : { "CF-KV-Metadata": serializeMetadata(metadata) };

    const body = toBody(value);
    const response = await this.#request(path, { method: "PUT", query, headers, body });
    await checkStatus("PUT", response);
  }

  async delete(key) {
    const path = keyPath("DELETE", key);
    const response = await this.#request(path, { method: "DELETE", query: { urlencoded: true } });
    await checkStatus("DELETE", response);
  }

  async list(options) {
    const { limit, prefix, cursor } = options ?? {};
    const query = {
      key_count_limit: toInteger(limit) > 0 ? toInteger(limit) : null,
      prefix,
      cursor,
    };
    const response = await this.#request("/", { query });
    await checkStatus("GET", response);

    const page = await response.json();
    for (const key of page.keys) {
      if ("metadata" in key) key.metadata = JSON.parse(key.metadata);
    }
    return { ...page, cacheStatus: response.headers.get("CF-Cache-Status") };
  }

  async #getOne(key, options) {
    const { type = "text", cacheTtl } = normalizeGetOptions(options);
    const response = await this.#request(keyPath("GET", key), {
      query: { urlencoded: true, cache_ttl: toInteger(cacheTtl) },
    });

    const cacheStatus = response.headers.get("CF-Cache-Status");
    if (response.status === 404) return { value: null, metadata: null, cacheStatus };
    await checkStatus("GET", response);

    if (!Object.hasOwn(READERS, type)) {
      throw new TypeError(
        'Unknown response type. Possible types are "text", "arrayBuffer", "json", and "stream".',
      );
    }
    const metadata = JSON.parse(fromHeader(response.headers.get("CF-KV-Metadata") ?? "null"));
    return { value: await READERS[type](response), metadata, cacheStatus };
  }

  async #getBulk(keys, options, { withMetadata }) {
    const { type, cacheTtl } = normalizeGetOptions(options);
    const body = JSON.stringify({
      keys: keys.map(String),
      type,
      withMetadata,
      cacheTtl: toInteger(cacheTtl),
    });

    const response = await this.#request("/bulk/get", { method: "POST", body });
    await checkStatus("GET_BULK", response);
    return new Map(Object.entries(await response.json()));
  }
}
