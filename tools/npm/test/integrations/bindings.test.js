// Tests the wrangler.toml bindings inside workerd. Per Cloudflare's docs, each location caches a
// value for 60 seconds.
import { env, exports } from "cloudflare:workers";
import { staleKV } from "edgelag/vitest";
import { beforeEach, expect, test } from "vitest";
import { outcomes } from "./calls.js";

const { advance, why, reset } = await staleKV({ session: "" });
beforeEach(reset);

test("the Worker's binding returns a stale value", async () => {
  const read = async () => (await exports.default.fetch("http://app/ada")).text();
  await env.IN_PARIS.put("ada", "light");
  await advance(5);
  await read();
  await env.IN_PARIS.put("ada", "dark");
  expect(await read()).toBe("light");
  expect((await env.MY_KV_NAMESPACE.getWithMetadata("ada")).cacheStatus).toBe(
    "HIT; stale=edge-cache",
  );
  expect(await why()).toContain('Stale read of "ada" in NRT');
  await advance(61);
  expect(await read()).toBe("dark");
});

test("staleKV matches a native binding's results and errors", async () => {
  expect(await outcomes((await staleKV()).paris)).toEqual(await outcomes(env.IN_PARIS));
});
