// The proxy behind EDGELAG_URL, which intercepts the suite's KV requests to inject stale reads.
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { respond, send } from "./http.js";

/** Headers that the server inspects to detect cross-site browser requests. */
const ORIGIN_HEADERS = ["host", "origin", "sec-fetch-site"];

/**
 * Starts the proxy and resolves to `{ url, errors, stop() }`.
 *
 * Every request must first pass the cross-site check on the server at `checkUrl`. Default-session
 * requests then go to `stores`. Tests that name a session pick their own locations and timing, so
 * their requests go unmodified to the server returned by `ownSessions()`.
 */
export async function startProxy({ stores, checkUrl, ownSessions }) {
  const errors = [];
  let queue = Promise.resolve();

  async function handle(incoming) {
    const { method, url: path, headers } = incoming;

    // Check up front. Otherwise a rejected request would still advance the clock and warm caches.
    const originHeaders = Object.fromEntries(
      Object.entries(headers).filter(([name]) => ORIGIN_HEADERS.includes(name)),
    );
    const check = await send(checkUrl, { path: "/edgelag/clock", headers: originHeaders });
    if (check.status !== 200) return check;

    const request = { method, path, headers, body: await buffer(incoming) };
    const hasOwnSession = headers["el-session"] || /[?&]session=[^&]/.test(path);
    if (hasOwnSession) {
      const { url } = await ownSessions();
      return send(url, request);
    }

    // Serialize operations: each one makes several store requests, which must not interleave.
    const result = queue.then(() => stores.handle(request));
    queue = result.catch((error) => errors.push(error));
    return result;
  }

  const server = createServer((incoming, response) => {
    handle(incoming)
      .then((result) => respond(response, result))
      .catch(() => response.destroy());
  });
  // Never close idle connections. workerd fails if a close races with connection reuse.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");

  async function stop() {
    server.close();
    server.closeAllConnections();
    await queue;
  }
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  return { url: `http://127.0.0.1:${port}`, errors, stop };
}
