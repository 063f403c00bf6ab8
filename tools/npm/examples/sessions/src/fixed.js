// The fixed Worker stores each session in a Durable Object, which is strongly consistent. The
// notice stays in KV, since a stale notice is harmless.
import { DurableObject } from "cloudflare:workers";
import { createApp } from "./app.js";

export class Session extends DurableObject {
  async read() {
    return this.ctx.storage.get("user");
  }

  async begin(user) {
    await this.ctx.storage.put("user", user);
  }

  async end() {
    await this.ctx.storage.deleteAll();
  }
}

export default createApp(({ SESSIONS }) => {
  const session = (key) => SESSIONS.get(SESSIONS.idFromName(key));
  return {
    get: (key) => session(key).read(),
    put: (key, user) => session(key).begin(user),
    delete: (key) => session(key).end(),
  };
});
