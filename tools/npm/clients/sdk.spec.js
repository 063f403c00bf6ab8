import { BaseCloudflare } from "cloudflare/client";
import { Namespaces } from "cloudflare/resources/kv/namespaces/namespaces";
import { expect, it } from "vitest";
import { advance, tokyo, url } from "./store.js";

// Load only the KV client, since the full SDK pulls in thousands of modules.
const namespaces = new Namespaces(
  new BaseCloudflare({ baseURL: `${url}/client/v4`, apiToken: "t", maxRetries: 0 }),
);
const account = { account_id: "a" };
const kv = { ...account, namespace_id: "kv" };

it("puts, gets, and deletes a value with metadata", async () => {
  await namespaces.values.update("a b/ü", {
    ...kv,
    value: "x",
    metadata: JSON.stringify({ n: 1 }),
    expiration_ttl: 600,
  });
  await advance(61);
  expect(await (await namespaces.values.get("a b/ü", kv)).text()).toBe("x");
  expect(await namespaces.metadata.get("a b/ü", kv)).toEqual({ n: 1 });
  expect(await tokyo.getWithMetadata("a b/ü")).toMatchObject({ value: "x", metadata: { n: 1 } });

  await namespaces.values.delete("a b/ü", kv);
  await advance(61);
  await expect(namespaces.values.get("a b/ü", kv)).rejects.toMatchObject({ status: 404 });
});

// The SDK encodes the object as a `metadata[n]` form field, which real Workers KV also drops:
// github.com/cloudflare/cloudflare-typescript/issues/2664
it("drops metadata passed as an object", async () => {
  await namespaces.values.update("plain", { ...kv, value: "x", metadata: { n: 1 } });
  await advance(61);
  expect(await (await namespaces.values.get("plain", kv)).text()).toBe("x");
  expect(await namespaces.metadata.get("plain", kv)).toBeNull();
});

it("supports bulk operations and pagination", async () => {
  const keys = Array.from({ length: 25 }, (_, index) => `key${10 + index}`);
  const result = await namespaces.bulkUpdate("kv", {
    ...account,
    body: keys.map((key) => ({ key, value: key })),
  });
  expect(result.successful_key_count).toBe(25);
  await advance(61);

  async function list() {
    const entries = await Array.fromAsync(namespaces.keys.list("kv", { ...account, limit: 10 }));
    return entries.map((key) => key.name);
  }
  expect(await list()).toEqual(keys);

  const { values } = await namespaces.bulkGet("kv", { ...account, keys: ["key10", "none"] });
  expect(values).toEqual({ key10: "key10", none: null });
  await namespaces.bulkDelete("kv", { ...account, body: keys });
  await advance(61);
  expect(await list()).toEqual([]);
});

it("creates and lists namespaces", async () => {
  expect(await namespaces.create({ ...account, title: "users" })).toMatchObject({ title: "users" });

  const entries = await Array.fromAsync(namespaces.list(account));
  expect(entries.map((namespace) => namespace.id)).toContain("kv");
});
