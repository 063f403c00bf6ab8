// Tests per-test scenarios. run.sh runs this Vitest file standalone, with the global setup, and
// under `edgelag test`.
import { staleKV } from "edgelag/vitest";
import { expect, test } from "vitest";

/** Overwrites a value that Tokyo has already read, then returns Tokyo's next read. */
async function readAfterChange({ at, advance }) {
  await at("IAD").put("k", "old");
  await advance(5);
  await at("NRT").get("k");
  await at("IAD").put("k", "new");
  return at("NRT").get("k");
}

test("Workers KV is stale", async () => {
  expect(await readAfterChange(await staleKV())).toBe("old");
});

test("a single replica is never stale", async () => {
  expect(await readAfterChange(await staleKV({ scenario: "own-scenario.toml" }))).toBe("new");
});

test("arguments reach the server", async () => {
  const { advance } = await staleKV({ args: ["--duration", "10min"] });
  await expect(advance(601)).rejects.toThrow(/duration/);
});

test("a missing scenario is an error", async () => {
  await expect(staleKV({ scenario: "missing.toml" })).rejects.toThrow(/missing\.toml/);
});
