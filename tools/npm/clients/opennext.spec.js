import cache from "@opennextjs/cloudflare/overrides/incremental-cache/kv-incremental-cache";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

/** The cache finds its binding where OpenNext's Worker puts it. */
function at(kv) {
  globalThis[Symbol.for("__cloudflare-context__")] = { env: { NEXT_INC_CACHE_KV: kv } };
  return cache;
}
const pageAt = async (kv) => (await at(kv).get("/blog", "cache"))?.value.html;

it("serves the old page in another city after a revalidation, then the new one, then none", async () => {
  await at(paris).set("/blog", { type: "page", html: "old" }, "cache");
  await advance(2);
  expect(await pageAt(tokyo)).toBe("old");
  await at(paris).set("/blog", { type: "page", html: "new" }, "cache");
  expect(await pageAt(tokyo)).toBe("old");
  await advance(61);
  expect(await pageAt(tokyo)).toBe("new");
  await at(paris).delete("/blog");
  await advance(61);
  expect(await pageAt(tokyo)).toBeUndefined();
});
