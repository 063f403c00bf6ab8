import cache from "@opennextjs/cloudflare/overrides/incremental-cache/kv-incremental-cache";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

/** Points the cache at `kv` by setting the global context that OpenNext's Worker would provide. */
function cacheAt(kv) {
  globalThis[Symbol.for("__cloudflare-context__")] = { env: { NEXT_INC_CACHE_KV: kv } };
  return cache;
}
const pageAt = async (kv) => (await cacheAt(kv).get("/blog", "cache"))?.value.html;

it("propagates revalidation and deletion to another city after the TTL", async () => {
  await cacheAt(paris).set("/blog", { type: "page", html: "old" }, "cache");
  await advance(2);
  expect(await pageAt(tokyo)).toBe("old");
  await cacheAt(paris).set("/blog", { type: "page", html: "new" }, "cache");
  expect(await pageAt(tokyo)).toBe("old");
  await advance(61);
  expect(await pageAt(tokyo)).toBe("new");
  await cacheAt(paris).delete("/blog");
  await advance(61);
  expect(await pageAt(tokyo)).toBeUndefined();
});
