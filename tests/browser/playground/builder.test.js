// Tests the point-and-click system builder.

import assert from "node:assert/strict";
import { test } from "node:test";
import { deflateRawSync } from "node:zlib";

import { assertIncludes } from "../support/assert.js";
import { DARK_PHONE, DESKTOP, collapseSpaces } from "../support/browser.js";
import { SMALL, TempDir, repositoryFile } from "../support/edgelag.js";
import { NIGHTLY, SEED } from "../support/tier.js";
import { Playground } from "./playground.js";

/** Asserts that running the downloaded scenario through the CLI reproduces the page's results. */
async function assertMatchesCli(playground) {
  const table = await playground.download("#csv");
  await playground.first("#text-tab").click();
  const dir = new TempDir({ "my-system.toml": await playground.download("#toml") });
  await playground.first("#charts-tab").click();

  const output = await dir.run("run my-system.toml -o out", { exitCodes: [0, 1, 3] });
  assert.equal(await playground.text("#summary"), collapseSpaces(output.split("\n\n")[1]));
  assert.ok(table === dir.read("out/summary.csv"), "the estimates differ");
}

for (const screen of [DESKTOP, DARK_PHONE]) {
  test(`builds, caches, and partitions a quorum system on a ${screen.name}`, async (t) => {
    const playground = await Playground.open(t, { screen });
    const staleTile = () => playground.text("#tiles li:has-text('Stale reads')");

    if (screen === DESKTOP) await playground.clickOnLabel("Singapore");
    else await playground.clickOnMap("Singapore");
    await playground.choose("Replication", "Quorum");
    assertIncludes(await playground.text(".request-path"), "3 replicas partial quorum (R=1, W=1)");
    assert.match(await staleTile(), /^Stale reads [\d.]+%/);

    await playground.choose("Read quorum (R)", "2");
    await playground.choose("Write quorum (W)", "2");
    assert.match(await staleTile(), /^Stale reads never was /);

    await playground.choose("Cache TTL", "10s");
    assert.match(await staleTile(), /^Stale reads \d+% was never/);

    await playground.choose("Fault", "Partition Asia");
    assertIncludes(await playground.text(".impact thead th"), "Singapore and Tokyo");
    const [asia, others] = await playground.page.locator(".impact tbody td").allInnerTexts();
    assert.match(asia, /Writes\s+(9\d|100)[\d.]*% failed/);
    assert.doesNotMatch(others, /failed/);

    await assertMatchesCli(playground);
    playground.assertQuiet();
  });
}

test("the playground reproduces the published results", async (t) => {
  const playground = await Playground.open(t);
  await playground.goTo("quickstart");
  assert.equal(
    await playground.download("#csv"),
    repositoryFile("results/published/quickstart/summary.csv"),
  );
  playground.assertQuiet();
});

test("keyboard edits can be undone with Back and restored by link", async (t) => {
  const playground = await Playground.open(t);
  const { page } = playground;
  const first = await playground.text("#summary");

  // The second keypress verifies that the control keeps focus across a change.
  await playground.first("[name=Replication]:checked").press("ArrowRight");
  await playground.waitForRun();
  await page.keyboard.press("ArrowRight");
  await playground.waitForRun();
  const last = await playground.text("#summary");
  assertIncludes(await playground.text(".request-path"), "consensus");
  assert.notEqual(last, first);

  const link = page.url();
  await page.goBack();
  await page.goBack();
  await playground.waitForText("#summary", first);
  assert.equal(await playground.first("[name=Replication]:checked").inputValue(), "Primary");

  await playground.load(link);
  assert.equal(await playground.text("#summary"), last);
  playground.assertQuiet();
});

/** Stalls the next link compression or decompression until `release()`. Runs in the page. */
function holdNextLink() {
  const { arrayBuffer } = Response.prototype;
  let onHeld, release;
  const held = new Promise((resolve) => (onHeld = resolve));
  const released = new Promise((resolve) => (release = resolve));

  Response.prototype.arrayBuffer = async function () {
    Response.prototype.arrayBuffer = arrayBuffer;
    const bytes = await this.arrayBuffer();
    onHeld();
    await released;
    return bytes;
  };
  return { held, release };
}

const LINK_ACTIONS = {
  read: (playground) => playground.page.goBack(),
  written: (playground) => playground.first("#share").click(),
};

for (const [name, act] of Object.entries(LINK_ACTIONS)) {
  test(`navigation supersedes a link still being ${name}`, async (t) => {
    const playground = await Playground.open(t);
    const { page } = playground;
    await playground.choose("Cache TTL", "10s");
    await playground.choose("Cache TTL", "60s");

    const link = await page.evaluateHandle(holdNextLink);
    await act(playground);
    await link.evaluate((gate) => gate.held);
    await playground.goTo("quickstart");
    const summary = await playground.text("#summary");

    await link.evaluate((gate) => gate.release());
    await playground.waitForRun();
    assert.equal(await playground.text("#summary"), summary);
    assert.equal(await page.evaluate(() => location.hash), "#quickstart");
    playground.assertQuiet();
  });
}

test("explains and reverts an invalid choice", async (t) => {
  const playground = await Playground.open(t);
  await playground.choose("Replicas", "Frankfurt");
  await playground.choose("Replicas", "Washington");

  assertIncludes(await playground.text("#rejection"), "the last one");
  assert.equal(await playground.first("[name=Replicas]:checked").inputValue(), "Washington");
});

/**
 * Fuzzes the controls with random delays, so that clicks race with earlier runs' results. Returns
 * any problems seen while the page claimed to be up to date. Runs in the page.
 */
async function clickAtRandom({ count, seed }) {
  let state = 7 + seed;
  const pick = (items) => items[(state = (state * 48271) % 2147483647) % items.length];
  const queryAll = (selector) => [...document.querySelectorAll(selector)];

  const problems = new Set();
  new MutationObserver(() => {
    const { state } = document.documentElement.dataset;
    if (state === "outdated") return;
    if (state === "failed") problems.add(document.querySelector("#errors").textContent);

    const clientMarkers = queryAll("#map .chart:last-child [data-location]").filter((marker) =>
      /\bclients\b/.test(marker.textContent),
    );
    const mapClients = clientMarkers
      .map((marker) => marker.dataset.location.replace(/ ×.*/, ""))
      .sort()
      .join();
    const selectedClients = queryAll("[name=Clients]:checked")
      .map((input) => input.value)
      .sort()
      .join();
    if (mapClients !== selectedClients)
      problems.add(`the map has ${mapClients}, but the controls have ${selectedClients}`);
  }).observe(document.documentElement, { subtree: true, childList: true, attributes: true });

  for (let click = 0; click < count; click += 1) {
    const input = pick(queryAll("#controls :is(fieldset input, select, [data-label$=TTL] input)"));
    if (input.matches("select")) {
      input.value = pick([...input.querySelectorAll(":enabled")]).value;
      input.dispatchEvent(new Event("change", { bubbles: true }));
    } else if (input.type === "text") {
      input.value = pick(["", "10", "60s", "5min"]);
      input.dispatchEvent(new Event("change", { bubbles: true }));
    } else {
      input.click();
    }
    await new Promise((resolve) => setTimeout(resolve, pick([0, 0, 20, 100, 300, 900])));
  }
  return [...problems];
}

test("stays consistent through 100 random clicks", NIGHTLY, async (t) => {
  const playground = await Playground.open(t);
  assert.deepEqual(await playground.page.evaluate(clickAtRandom, { count: 100, seed: SEED }), []);

  await playground.waitForRun();
  await assertMatchesCli(playground);
  playground.assertQuiet();
});

test("malicious links can't run scripts, read files, or hang the page", async (t) => {
  const playground = await Playground.open(t);
  playground.dir.write("secret.toml", `title = "classified"\n${SMALL}`);
  const markup = "<img src=x onerror=alert(1)>";
  const payloads = [
    `title = "${markup}"\n${SMALL.replace('"SIN"', `"${markup}"`)}\n[locations.own."${markup}"]`,
    'extends = "secret.toml"',
    "a".repeat(60_000),
    "\n".repeat(50_000_000),
    `sample = "off"\n${SMALL.replace("20/s", "2000000/s")}`,
  ];

  for (const text of payloads) {
    const link = `${encodeURIComponent(markup)}~${deflateRawSync(text).toString("base64url")}`;
    await playground.page.goto("about:blank");
    await playground.page.goto(`${playground.server}#${link}`);
    await playground.first("html:is([data-state=finished], [data-state=failed]), #run").waitFor();

    assert.equal(await playground.count("img"), 0);
    assert.doesNotMatch(await playground.text("body"), /classified/);
    await playground.first("#restart").click();
    await playground.waitForRun();
  }
  playground.assertQuiet();
});
