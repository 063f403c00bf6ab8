// The address that the suite gets as EDGELAG_URL.
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { respond, send } from "./http.js";

/** The headers by which the server recognizes requests from pages of other sites. */
const CHECKED = ["host", "origin", "sec-fetch-site"];

/**
 * Starts the proxy. `stores` answers the main session. Tests with a session of their own choose
 * cities and times themselves, so the server of `ownSessions()` answers them unchanged. The server
 * at `checkUrl` decides who is refused. Resolves to `{ url, errors, stop() }`.
 */
export async function startProxy({ stores, checkUrl, ownSessions }) {
  const errors = [];
  let queue = Promise.resolve();

  async function answer(incoming) {
    const { method, url: path, headers } = incoming;

    // First, because even a request that the server refuses would move the clock and fill caches.
    const checked = Object.fromEntries(
      Object.entries(headers).filter(([name]) => CHECKED.includes(name)),
    );
    const check = await send(checkUrl, { path: "/edgelag/clock", headers: checked });
    if (check.status !== 200) return check;

    const request = { method, path, headers, body: await buffer(incoming) };
    const hasOwnSession = headers["el-session"] || /[?&]session=[^&]/.test(path);
    if (hasOwnSession) {
      const { url } = await ownSessions();
      return send(url, request);
    }

    // An operation is several requests to the stores, which must not mix with those of another.
    const answered = queue.then(() => stores.answer(request));
    queue = answered.catch((error) => errors.push(error));
    return answered;
  }

  const server = createServer((incoming, response) => {
    answer(incoming)
      .then((answered) => respond(response, answered))
      .catch(() => response.destroy());
  });
  // workerd fails if a connection closes just when it uses it again.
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
