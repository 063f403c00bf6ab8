// Tests the session client. Per Cloudflare's docs, each location caches a result for 60 seconds,
// including "not found" (negative caching).
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { plugins, startServer } from "../lib/index.js";
import { NO_STALE_READ, openSession } from "../lib/session.js";

const { url, stop } = await startServer();
after(stop);

async function staleInTokyo() {
  const store = openSession(url);
  await store.paris.put("theme", "light");
  await store.advance(5);
  await store.tokyo.get("theme");
  await store.paris.put("theme", "dark");
  return store;
}

test("each session has its own clock", async () => {
  const [early, late] = await Promise.all([staleInTokyo(), staleInTokyo()]);
  await late.advance(61);
  assert.deepEqual(
    [await early.tokyo.get("theme"), await late.tokyo.get("theme")],
    ["light", "dark"],
  );
});

test("why explains the last stale read, even after a fresh one", async () => {
  const { paris, tokyo, advance, why } = await staleInTokyo();
  assert.equal(await why(), NO_STALE_READ);
  await tokyo.get("theme");
  assert.match(
    await why(),
    /^Stale read of "theme" in NRT: version 1 instead of version 2 \(edge-cache\).*Durable Object/s,
  );

  await tokyo.get("new");
  await paris.put("new", "x");
  await tokyo.get("new");
  await advance(61);
  await tokyo.get("new");
  assert.match(await why(), /^Stale read of "new" in NRT: no value instead of version 1/);
});

test("namespaces span locations but are isolated from each other", async () => {
  const { at, advance } = openSession(url);
  await at("Lima", "USERS").put("key", "user");
  await advance(5);
  assert.deepEqual(
    [await at("Oslo", "USERS").get("key"), await at("Oslo", "SESSIONS").get("key")],
    ["user", null],
  );
  await assert.rejects(at("Atlantis").get("key"), /unknown location Atlantis/);
});

test("reset clears a store, and close rejects further use", async () => {
  const { tokyo, reset, close, advance } = await staleInTokyo();
  await assert.rejects(advance("soon"), /advance failed/);
  await reset();
  assert.equal(await tokyo.get("theme"), null);

  await close();

  await assert.rejects(tokyo.get("theme"), /has ended/);
});

test("plugin bindings default to separate namespaces", async () => {
  const { A, B, C } = await plugins.edgelag.getNodeBindings([
    { name: "A", options: { url } },
    { name: "B", options: { url } },
    { name: "C", options: { url, namespace: "A", location: "Tokyo" } },
  ]);
  await A.put("key", "a");
  await openSession(url, { session: "" }).advance(5);
  assert.deepEqual([await B.get("key"), await C.get("key")], [null, "a"]);
  await assert.rejects(
    plugins.edgelag.getBindings([{ name: "A", options: { city: "Oslo" } }]),
    /unknown option city/,
  );
});
