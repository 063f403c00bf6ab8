import { createStorage } from "unstorage";
import bindingDriver from "unstorage/drivers/cloudflare-kv-binding";
import httpDriver from "unstorage/drivers/cloudflare-kv-http";
import { describe, expect, it } from "vitest";
import { advance, paris, tokyo, url } from "./store.js";

const storageAt = (binding) => createStorage({ driver: bindingDriver({ binding }) });
const httpStorage = createStorage({
  driver: httpDriver({ apiURL: url, accountId: "a", namespaceId: "kv", apiToken: "t" }),
});

describe.each([
  ["binding", storageAt(paris)],
  ["http", httpStorage],
])("%s driver", (_, storage) => {
  it("sets, gets, lists, removes, and clears", async () => {
    await storage.setItem("a:text", "grüß");
    await storage.setItem("a:object", { n: 1 });
    await storage.setItem("b:number", 3);
    await advance(61);
    expect(await storage.getItem("a:text")).toBe("grüß");
    expect(await storage.getItem("a:object")).toEqual({ n: 1 });
    expect([await storage.hasItem("b:number"), await storage.hasItem("c")]).toEqual([true, false]);
    expect(await storage.getKeys("a")).toEqual(["a:object", "a:text"]);
    await storage.removeItem("a:text");
    await advance(61);
    expect(await storage.getKeys()).toEqual(["a:object", "b:number"]);
    await storage.clear();
    await advance(61);
    expect(await storage.getKeys()).toEqual([]);
  });

  it("expires a value", async () => {
    await storage.setItem("brief", "x", { ttl: 120 });
    await advance(100);
    expect(await storage.getItem("brief")).toBe("x");
    await advance(21);
    expect(await storage.getItem("brief")).toBeNull();
  });
});

it("reads a stale value in another city", async () => {
  await storageAt(paris).setItem("theme", "light");
  await advance(2);
  await storageAt(tokyo).getItem("theme");
  await storageAt(paris).setItem("theme", "dark");
  expect(await storageAt(tokyo).getItem("theme")).toBe("light");
  await advance(61);
  expect(await storageAt(tokyo).getItem("theme")).toBe("dark");
});
