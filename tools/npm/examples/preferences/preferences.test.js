// What users see after they change a setting, when their next request reaches another city.
// Cloudflare documents that other cities can return the old value for up to 60 seconds.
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

// The user has opened the application in both cities.
async function storeWithLightTheme() {
  const store = await staleKV();
  await change(store.paris, { theme: "light" });
  await store.advance(5);
  expect(await read(store.tokyo)).toEqual({ theme: "light" });
  return store;
}

test("other cities show a change after a minute", async () => {
  const { paris, tokyo, advance, why } = await storeWithLightTheme();
  expect(await change(paris, { theme: "dark" })).toEqual({ theme: "dark" });
  expect(await read(tokyo)).toEqual({ theme: "light" });
  expect(await why()).toContain('Stale read of "ada" in NRT');
  await advance(61);
  expect(await read(tokyo)).toEqual({ theme: "dark" });
});

// A bug of this Worker: it changes a value that it has read from a cache.
test.fails("a change in Tokyo keeps the change from Paris", async () => {
  const { paris, tokyo, advance } = await storeWithLightTheme();
  await change(paris, { theme: "dark" });
  await advance(5);
  expect(await change(tokyo, { language: "ja" })).toEqual({ theme: "dark", language: "ja" });
});
