// The summary and the charts match `edgelag run` for the settings that the controls show.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { assertIncludes } from "../support/assert.js";
import { Folder, repositoryFile } from "../support/edgelag.js";
import { Playground } from "./playground.js";

/** Ignores periods, because the page turns the first sentence into a headline. */
function words(text) {
  return text.match(/\S+/g).map((word) => word.replace(/\.+$/, ""));
}

/** In the page: the charts in a report's HTML. */
function reportCharts(html) {
  // The playground's content security policy would reject the style sheet.
  const unstyled = html.replace(/<style>.*?<\/style>/s, "");
  const report = new DOMParser().parseFromString(unstyled, "text/html");
  return [...report.querySelectorAll("figure")].map((figure) => figure.innerHTML);
}

/** Runs the editor's text on the command line, and compares the output with the page. */
async function assertSameAsCommand(page, { options = "", summary, charts }) {
  const folder = new Folder({ "mine.toml": await page.locator("#editor").inputValue() });
  const output = await folder.run(`run mine.toml --out out ${options}`);

  const [, printed, table] = output.split("\n\n");
  assert.ok(table, output);
  const shown = await page.locator(`${summary} > :is(h1, p)`).allInnerTexts();
  assert.deepEqual(words(`Summary ${shown.join(" ")}`), words(printed));

  const drawn = await page
    .locator(`${charts} figure`)
    .evaluateAll((figures) => figures.map((figure) => figure.innerHTML));
  assert.ok(drawn.length > 0, `${charts} has no chart`);
  assert.deepEqual(drawn, await page.evaluate(reportCharts, folder.read("out/report.html")));
}

test("the summary and the charts match the command's", async (t) => {
  const playground = await Playground.open(t);
  const { page } = playground;
  await assertSameAsCommand(page, { summary: "#answer", charts: "#charts" });

  await playground.slide();
  await assertSameAsCommand(page, { summary: "#answer", charts: "#charts" });

  await playground.first("#values-tab").click();
  await playground.first("#values .chart").waitFor();
  const options = "--vary ttl=1s,2s,5s,10s,20s,30s";
  await assertSameAsCommand(page, { options, summary: "#values .report", charts: "#values" });
  playground.assertQuiet();
});

test("the playground reproduces the published results", async (t) => {
  const playground = await Playground.open(t);
  await playground.goTo("quickstart");
  const [download] = await Promise.all([
    playground.page.waitForEvent("download"),
    playground.first("#csv").click(),
  ]);

  assert.equal(download.suggestedFilename(), "summary.csv");
  assert.equal(
    readFileSync(await download.path(), "utf8"),
    repositoryFile("results/published/quickstart/summary.csv"),
  );
  playground.assertQuiet();
});

test("each setting has its own summary and URL", async (t) => {
  const playground = await Playground.open(t);
  const { page } = playground;
  const first = await playground.text("#answer h1");
  await playground.slide();
  const second = await playground.text("#answer h1");
  assertIncludes(first, "up to 10 s");
  assertIncludes(second, "up to 20 s");
  assert.equal(
    await playground.text("#before"),
    `Before your change: ${first}. Edge cache TTL was 10 s.`,
  );

  await page.waitForURL(/#.*~/);
  const link = page.url();
  await page.goBack();
  await playground.waitForText("#answer h1", first);
  assert.equal(await playground.text("#controls output"), "10 s");

  await playground.load(link);
  assert.equal(await playground.text("#answer h1"), second);
  playground.assertQuiet();
});

/**
 * In the page: a set that collects every summary shown as current for the wrong TTL. The longest
 * staleness reveals which TTL a summary belongs to.
 */
function watchForMismatches(slider) {
  const mismatches = new Set();
  const observer = new MutationObserver(() => {
    const ttl = parseInt(slider.getAttribute("aria-valuetext"));
    const summary = document.querySelector("#answer h1").textContent;
    const longest = Math.floor(summary.match(/up to ([\d.]+)/)[1]);
    const isOutdated = document.documentElement.dataset.state === "outdated";
    if (!isOutdated && longest !== ttl) mismatches.add(`${ttl}: ${summary}`);
  });
  observer.observe(document.documentElement, { subtree: true, childList: true, attributes: true });
  return mismatches;
}

/** In the page: drags at an uneven pace, so that results for earlier positions arrive midway. */
async function dragUnevenly(slider) {
  const moves = [
    [2, 0],
    [1, 50],
    [3, 0],
    [4, 400],
    [5, 10],
    [3, 0],
    [0, 0],
  ];
  for (const [position, pauseMs] of moves) {
    slider.value = position;
    slider.dispatchEvent(new Event("input"));
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

test("a result for an earlier setting never looks current", async (t) => {
  const playground = await Playground.open(t);
  const slider = playground.first("[type=range]");
  const mismatches = await slider.evaluateHandle(watchForMismatches);

  await slider.evaluate(dragUnevenly);
  await playground.waitForRun();
  assert.deepEqual(await mismatches.evaluate((set) => [...set]), []);
  playground.assertQuiet();
});
