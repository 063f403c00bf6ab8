import { memoryAdapter } from "better-auth/adapters/memory";
import { betterAuth } from "better-auth/minimal";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

it("signs up and out; another city accepts the session until its cache ends", async () => {
  const tables = { user: [], session: [], account: [], verification: [] };
  const at = (kv) =>
    betterAuth({
      baseURL: "http://localhost",
      secret: "a secret that is only used in this check, 0123456789",
      database: memoryAdapter(tables),
      emailAndPassword: { enabled: true },
      // Its interface also has two atomic operations, which KV cannot offer; sessions do not need
      // them.
      secondaryStorage: {
        get: (key) => kv.get(key),
        set: (key, value, ttl) => kv.put(key, value, { expirationTtl: ttl && Math.max(ttl, 60) }),
        delete: (key) => kv.delete(key),
      },
    }).api;
  const body = { name: "Ada", email: "ada@example.com", password: "long enough" };
  const signedUp = await at(paris).signUpEmail({ body, returnHeaders: true });
  const headers = new Headers({ cookie: signedUp.headers.get("set-cookie").split(";")[0] });
  const userAt = async (kv) => (await at(kv).getSession({ headers }))?.user.name;

  await advance(61);
  expect(await userAt(tokyo)).toBe("Ada");
  await at(paris).signOut({ headers });
  expect(await userAt(tokyo)).toBe("Ada");
  await advance(61);
  expect(await userAt(tokyo)).toBeUndefined();
});
