// Tests what a user sees when they update a setting and their next request lands in another city.
// Per Cloudflare's docs, that city may serve the stale value for up to 60 seconds.
import { staleKV } from "edgelag/vitest";
import { expect, test } from "vitest";
import worker from "./worker.js";

async function call(kv, options) {
  const request = new Request("http://app/ada", options);
  const response = await worker.fetch(request, { MY_KV_NAMESPACE: kv });
  return response.json();
}
const read = (kv) => call(kv);
const change = (kv, preferences) => call(kv, { method: "PUT", body: JSON.stringify(preferences) });

// Creates a store with the light theme written in Paris and already cached in Tokyo.
async function storeWithLightTheme() {
  const store = await staleKV();
  await change(store.paris, { theme: "light" });
  await store.advance(5);
  expect(await read(store.tokyo)).toEqual({ theme: "light" });
  return store;
}

test("an update reaches other cities after a minute", async () => {
  const { paris, tokyo, advance, why } = await storeWithLightTheme();
  expect(await change(paris, { theme: "dark" })).toEqual({ theme: "dark" });
  expect(await read(tokyo)).toEqual({ theme: "light" });
  expect(await why()).toContain('Stale read of "ada" in NRT');
  await advance(61);
  expect(await read(tokyo)).toEqual({ theme: "dark" });
});

// Known bug: the Worker does a read-modify-write on a cached value, which causes a lost update.
test.fails("an update in Tokyo preserves the update from Paris", async () => {
  const { paris, tokyo, advance } = await storeWithLightTheme();
  await change(paris, { theme: "dark" });
  await advance(5);
  expect(await change(tokyo, { language: "ja" })).toEqual({ theme: "dark", language: "ja" });
});
