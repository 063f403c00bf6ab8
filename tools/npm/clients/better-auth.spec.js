import { memoryAdapter } from "better-auth/adapters/memory";
import { betterAuth } from "better-auth/minimal";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

it("accepts a signed-out session in another city until the cache expires", async () => {
  const tables = { user: [], session: [], account: [], verification: [] };
  const authAt = (kv) =>
    betterAuth({
      baseURL: "http://localhost",
      secret: "a secret that is only used in this check, 0123456789",
      database: memoryAdapter(tables),
      emailAndPassword: { enabled: true },
      // Omit the interface's two atomic operations. KV can't support them, and sessions don't need
      // them.
      secondaryStorage: {
        get: (key) => kv.get(key),
        set: (key, value, ttl) => kv.put(key, value, { expirationTtl: ttl && Math.max(ttl, 60) }),
        delete: (key) => kv.delete(key),
      },
    }).api;
  const body = { name: "Ada", email: "ada@example.com", password: "long enough" };
  const signUpResponse = await authAt(paris).signUpEmail({ body, returnHeaders: true });
  const headers = new Headers({ cookie: signUpResponse.headers.get("set-cookie").split(";")[0] });
  const userAt = async (kv) => (await authAt(kv).getSession({ headers }))?.user.name;

  await advance(61);
  expect(await userAt(tokyo)).toBe("Ada");
  await authAt(paris).signOut({ headers });
  expect(await userAt(tokyo)).toBe("Ada");
  await advance(61);
  expect(await userAt(tokyo)).toBeUndefined();
});
