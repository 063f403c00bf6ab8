import * as reactRouter from "@react-router/cloudflare";
import * as remix from "@remix-run/cloudflare";
import { describe, expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

describe.each([
  ["React Router", reactRouter],
  ["Remix", remix],
])("%s", (_, { createWorkersKVSessionStorage }) => {
  const storageAt = (kv) =>
    createWorkersKVSessionStorage({ kv, cookie: { name: "id", secrets: ["secret"], maxAge: 600 } });
  const userAt = async (kv, cookie) => (await storageAt(kv).getSession(cookie)).get("user");

  async function logIn() {
    const session = await storageAt(paris).getSession();
    session.set("user", "ada");
    return (await storageAt(paris).commitSession(session)).split(";")[0];
  }

  it("expires a session on time after a clock advance", async () => {
    await advance(3600);
    const cookie = await logIn();
    await advance(590);
    expect(await userAt(paris, cookie)).toBe("ada");
    await advance(20);
    expect(await userAt(paris, cookie)).toBeUndefined();
  });

  it("accepts a destroyed session in another city until the cache expires", async () => {
    const cookie = await logIn();
    await advance(61);
    await userAt(tokyo, cookie);
    await storageAt(paris).destroySession(await storageAt(paris).getSession(cookie));
    expect(await userAt(tokyo, cookie)).toBe("ada");
    await advance(61);
    expect(await userAt(tokyo, cookie)).toBeUndefined();
  });
});
