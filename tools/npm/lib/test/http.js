// Requests to `edgelag serve`. Unlike `fetch`, they can carry any Host, and keep the bytes of
// headers.
import { Agent, request } from "node:http";
import { buffer } from "node:stream/consumers";

const CONNECTION_HEADERS = ["connection", "expect", "keep-alive", "transfer-encoding"];

// The timeout closes idle connections before the server does.
const agent = new Agent({ keepAlive: true, timeout: 2000 });

/** Sends a request with its whole body. Resolves to `{ status, reason, headers, body }`. */
export function send(url, { method = "GET", path, headers = {}, body = Buffer.alloc(0) }) {
  return new Promise((resolve, reject) => {
    const receive = (answer) => {
      const head = {
        status: answer.statusCode,
        reason: answer.statusMessage,
        headers: answer.headers,
      };
      buffer(answer).then((body) => resolve({ ...head, body }), reject);
    };
    request(url, { method, path, headers: withLength(headers, body), agent }, receive)
      .on("error", reject)
      .end(body);
  });
}

/** Passes an answer of `send` on to a client. */
export function respond(response, { status, reason, headers, body }) {
  response.writeHead(status, reason, withLength(headers, body)).end(body);
}

/** Headers for a body that is sent in one piece, without those that concern only one connection. */
function withLength(headers, body) {
  const kept = { ...headers, "content-length": body.length };
  for (const name of CONNECTION_HEADERS) delete kept[name];
  return kept;
}

/** A session of a server. */
export class Store {
  constructor(url, session) {
    this.url = url;
    this.session = session;
  }

  /** Sends a request, which enters at a location if one is given. */
  send(request, location) {
    const headers = { ...request.headers, "el-session": this.session };
    if (location) headers["el-location"] = location;
    return send(this.url, { ...request, headers });
  }

  /** Calls a path below `/edgelag/`. Resolves to its JSON; throws the server's message. */
  async control(method, path) {
    const { status, body } = await this.send({ method, path: `/edgelag/${path}` });
    if (status !== 200) throw new Error(String(body).trim());
    return JSON.parse(body);
  }

  /** Lets simulated seconds pass. */
  async advance(seconds) {
    await this.control("POST", `advance?seconds=${seconds.toFixed(6)}`);
  }
}
