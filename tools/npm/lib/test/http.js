// HTTP helpers for proxying to `edgelag serve`. They use `node:http` because, unlike `fetch`, it
// allows any Host header and preserves raw header bytes.
import { Agent, request } from "node:http";
import { buffer } from "node:stream/consumers";

const HOP_BY_HOP_HEADERS = ["connection", "expect", "keep-alive", "transfer-encoding"];

// Close idle connections before the server times them out.
const agent = new Agent({ keepAlive: true, timeout: 2000 });

/** Sends a fully buffered request. Resolves to `{ status, reason, headers, body }`. */
export function send(url, { method = "GET", path, headers = {}, body = Buffer.alloc(0) }) {
  return new Promise((resolve, reject) => {
    const receive = (response) => {
      const head = {
        status: response.statusCode,
        reason: response.statusMessage,
        headers: response.headers,
      };
      buffer(response).then((body) => resolve({ ...head, body }), reject);
    };
    request(url, { method, path, headers: withLength(headers, body), agent }, receive)
      .on("error", reject)
      .end(body);
  });
}

/** Relays a response from `send` to the client. */
export function respond(response, { status, reason, headers, body }) {
  response.writeHead(status, reason, withLength(headers, body)).end(body);
}

/** Copies `headers`, setting Content-Length for `body` and dropping hop-by-hop headers. */
function withLength(headers, body) {
  const result = { ...headers, "content-length": body.length };
  for (const name of HOP_BY_HOP_HEADERS) delete result[name];
  return result;
}

/** An HTTP client bound to one server session. */
export class Store {
  constructor(url, session) {
    this.url = url;
    this.session = session;
  }

  /** Sends a request in this session. `location`, if given, overrides the request's location. */
  send(request, location) {
    const headers = { ...request.headers, "el-session": this.session };
    if (location) headers["el-location"] = location;
    return send(this.url, { ...request, headers });
  }

  /** Calls an `/edgelag/` control endpoint. Returns parsed JSON or throws the server's error. */
  async control(method, path) {
    const { status, body } = await this.send({ method, path: `/edgelag/${path}` });
    if (status !== 200) throw new Error(String(body).trim());
    return JSON.parse(body);
  }

  /** Advances the session's simulated clock. */
  async advance(seconds) {
    await this.control("POST", `advance?seconds=${seconds.toFixed(6)}`);
  }
}
