// Tests design tasks that users must be able to complete in the builder without writing TOML.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertIncludes } from "../support/assert.js";
import { NIGHTLY } from "../support/tier.js";
import { Playground } from "./playground.js";

/** Opens a new system and applies `choices` (control label to value) in order. */
async function build(t, choices) {
  const playground = await Playground.open(t);
  for (const [label, choice] of Object.entries(choices)) await playground.choose(label, choice);
  return playground;
}

test("finds the longest TTL that meets an SLO", async (t) => {
  const playground = await Playground.open(t);
  await playground.solve("Find the longest TTL");
  assertIncludes(await playground.text("#rejection"), "Choose an SLO");

  await playground.choose("SLO", "Max staleness");
  await playground.choose("Must be below", "20");
  await playground.solve("Find the longest TTL");

  // Staleness is bounded by the TTL plus the worst-case network delay, which is under 2 s.
  assert.match(await playground.control("Cache TTL").inputValue(), /^1[89](\.\d+)?s$/);
  assertIncludes(await playground.tile("Max staleness"), "✓");
  assert.match(await playground.text("#solution"), /^Longest TTL.* 1[89](\.\d+)? s/);
  playground.assertQuiet();
});

test("a search for machines can be canceled and started again", async (t) => {
  const playground = await build(t, {
    Replicas: "Frankfurt",
    Keys: "10000",
    "Key skew (Zipf)": "",
    "Service time": "18",
    "Concurrency per machine": "2",
    "Peak factor": "3",
    SLO: "Utilization",
  });
  assertIncludes(await playground.tile("Utilization"), "✗");
  // These are names that only the scenario file has.
  assert.doesNotMatch(await playground.text("#results"), /\b(kv|users|IAD|rush)\b/);

  // Click in the page, since the search could end while Playwright waits for a stable button.
  await playground.control("Find the fewest machines").evaluate((control) => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector("#state progress[value]")) return;
      observer.disconnect();
      document.getElementById("cancel").click();
    });
    observer.observe(document.getElementById("state"), { subtree: true, attributes: true });
    control.querySelector("button").click();
  });
  await playground.waitForRun();
  assert.equal(await playground.control("Machines per replica").inputValue(), "");
  assert.equal(await playground.text("#solution"), "");
  assert.equal(await playground.sees("#cancel"), false);

  await playground.solve("Find the fewest machines");
  assert.match(await playground.text("#solution"), /^You need 4 machines/);
  await playground.assertAccessible();

  // The offered load is 3 × 105 requests/s × 18 ms / 2 = 2.8 machines, so utilization is 95% with
  // three machines and 71% with four.
  assert.equal(await playground.control("Machines per replica").inputValue(), "4");
  assertIncludes(await playground.tile("Utilization"), "✓");
  playground.assertQuiet();
});

test("multi-primary trades errors for stale reads, and the tiles stay in place", async (t) => {
  const playground = await build(t, {
    Replicas: "Singapore",
    Replication: "Consensus",
    Fault: "Partition Asia",
  });
  const names = () => playground.page.locator("#tiles li > span").allInnerTexts();
  const before = await names();

  await playground.choose("Replication", "Multi-primary");
  assert.deepEqual(await names(), before);
  for (const errors of ["Read errors", "Write errors"])
    assert.match(await playground.tile(errors), /(never|\b0) was 2\d% · better/);
  assert.match(await playground.tile("Stale reads"), /\d% was never · worse/);
});

test("three clicks fix the theme example", NIGHTLY, async (t) => {
  const playground = await Playground.open(t);
  await playground.goTo("user-preferences");
  assertIncludes(await playground.text("#question"), "the old theme");

  await playground.first("#find-fixes").click();
  await playground.first("#fixes :text('Durable Objects')").click();
  await playground.first("#run").click();
  await playground.first("html:is([data-state=provisional], [data-state=finished])").waitFor();
  assert.match(await playground.tile("Failed flows"), /(never|\b0) was 4\d% · better/);
  assertIncludes(await playground.text("#question"), "the old theme");
  playground.assertQuiet();
});

test("a fix is a button that the Back button undoes", async (t) => {
  const playground = await build(t, { "Cache TTL": "10s" });
  await playground.first("#find-fixes").click();
  await playground.first("#fixes :text('Purge on each write')").click();
  await playground.waitForRun();
  assertIncludes(await playground.tile("Stale reads"), "better");

  await playground.page.goBack();
  await playground.waitForText("#controls [data-label='Purge on write'] :checked", "Off");
  playground.assertQuiet();
});

test("switching presets fixes the theme example", async (t) => {
  const playground = await Playground.open(t);
  await playground.first("#browse").click();
  await playground.page.keyboard.type("theme\n");
  await playground.waitForText("#title", "User preferences on Workers KV");
  await playground.waitForRun();
  assert.match(await playground.tile("Failed flows"), /^Failed flows 4\d%/);

  await playground.choose("Cache TTL", "30");

  // This preset runs without sampling, which is slow enough that the page requires confirmation.
  await playground.control("Or a preset").selectOption("Durable Objects");
  await playground.first("#run").click();
  await playground.first("html:is([data-state=provisional], [data-state=finished])").waitFor();
  assert.match(await playground.tile("Failed flows"), /(never|\b0) was [12]\d% · better/);
  assert.equal(await playground.control("Cache TTL").count(), 0);
  playground.assertQuiet();
});

test("Workers KV enforces a 30 s minimum TTL on both tiers", NIGHTLY, async (t) => {
  const playground = await build(t, { "Or a preset": "Workers KV", "Cache TTL": "10" });
  assertIncludes(await playground.text("#rejection"), "the minimum is 30s");
  for (const label of ["Purge on write", "Machines per replica"])
    assert.equal(await playground.control(label).count(), 0);

  await playground.choose("Cache TTL", "30");
  assert.match(
    await playground.text(".request-path"),
    /Edge caches TTL 30 s.*Upper caches TTL 30 s/,
  );
  assertIncludes(await playground.tile("Stale reads"), "better");
});

test("key skew is shown and can be cleared", NIGHTLY, async (t) => {
  const playground = await build(t, {
    Keys: "50000",
    Writes: "3",
    "Or a preset": "Workers KV",
    Reads: "5000",
  });
  assert.equal(await playground.control("Key skew (Zipf)").inputValue(), "0.99");
  assertIncludes(await playground.text(".setup"), "50,000 keys (Zipf 0.99)");

  await playground.choose("Key skew (Zipf)", "");
  assert.match(await playground.tile("Stale reads"), /^Stale reads 0\.[01]\d*% was 2\d% · better/);
});

test("reports a truncated link", async (t) => {
  const playground = await build(t, { Replication: "Quorum" });
  assert.equal(await playground.sees("#bad-link"), false);

  await playground.load(playground.page.url().slice(0, -20));
  assertIncludes(await playground.text("#bad-link"), "damaged");

  await playground.choose("Replication", "Quorum");
  assert.equal(await playground.sees("#bad-link"), false);
});
