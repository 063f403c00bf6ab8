// Checks that reports for published and edge-case scenarios are readable on desktop and mobile.
// Set EDGELAG_PICTURES to a directory to save screenshots.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";

import { assertIncludes } from "../support/assert.js";
import { DESKTOP, PHONE, Tab } from "../support/browser.js";
import { SMALL, TempDir, repositoryPath } from "../support/edgelag.js";
import { NIGHTLY } from "../support/tier.js";
import { lintReport } from "./faults.js";
import { ODD_SCENARIOS } from "./odd.js";

const REPORT = "out/report.html";

/** One scenario for each kind of report: steady state, a fault, flows, a sweep, and a search. */
const PRE_MERGE_SCENARIOS = [
  "quickstart",
  "partition",
  "user-preferences",
  "quorum-n-r-w",
  "capacity-plan-cheapest",
];

/** Flags that shorten slow scenarios. Scenarios with faults or peaks need their full duration. */
const SPEEDUP_FLAGS = {
  "capacity-plan": "--set sample=100000",
  "capacity-plan-cheapest": "--set warmup=30s --set duration=2min",
  "edge-cache-ttl": "--set duration=20min",
  "global-kv": "--set warmup=10s --set duration=30s",
  "large-service": "--set duration=2h",
  pbs: "--set duration=20min",
};

/** Runs just two trials, so it tolerates failed and inconclusive thresholds. */
async function run(dir, scenario, options = "") {
  const command = `run -o out --trials 2 ${options}`;
  return dir.run(command, { args: [scenario], exitCodes: [0, 1, 3] });
}

async function saveScreenshots(page, name) {
  const dir = process.env.EDGELAG_PICTURES;
  if (!dir) return;

  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    const path = repositoryPath(join(dir, `${name}-${colorScheme}.png`));
    await page.screenshot({ path, fullPage: true });
  }
}

/** Lints the report in `dir` at desktop and phone sizes and returns any problems. */
async function findProblems(t, dir, name) {
  const problems = [];
  for (const screen of [DESKTOP, PHONE]) {
    const tab = await Tab.blank(t, screen);
    await tab.load(dir.url(REPORT));
    await saveScreenshots(tab.page, `${name}-${screen.width}`);

    const screenProblems = await tab.page.evaluate(lintReport, screen.width);
    screenProblems.push(...tab.messages, ...tab.requests.filter((url) => url.startsWith("http")));
    problems.push(...screenProblems.map((problem) => `${screen.name}: ${problem}`));
  }
  return problems;
}

/** Asserts that the summary and table values match the CLI output, with JavaScript disabled. */
async function assertMatchesCli(t, dir, stdout) {
  const tab = await Tab.blank(t, DESKTOP, { javaScriptEnabled: false });
  await tab.page.goto(dir.url(REPORT));

  const withoutSpaces = (text) => text.replace(/\s/g, "");
  const texts = await tab.page.locator(".lead, #table tbody td > span").allTextContents();
  assert.ok(texts.length > 0);
  for (const text of texts) assertIncludes(withoutSpaces(stdout), withoutSpaces(text));
}

const publishedFiles = readdirSync(repositoryPath("scenarios")).filter((file) =>
  file.endsWith(".toml"),
);
for (const file of publishedFiles) {
  const name = basename(file, ".toml");
  const tier = PRE_MERGE_SCENARIOS.includes(name) ? {} : NIGHTLY;
  test(`the report for ${name} is readable`, tier, async (t) => {
    const dir = new TempDir();
    const stdout = await run(dir, repositoryPath(`scenarios/${file}`), SPEEDUP_FLAGS[name]);
    await assertMatchesCli(t, dir, stdout);
    assert.ok(Buffer.byteLength(dir.read(REPORT)) < 500_000, "the page is too large");
    assert.deepEqual(await findProblems(t, dir, name), []);
  });
}

for (const { name, text, options } of ODD_SCENARIOS) {
  test(`the report for edge case ${name} is readable`, async (t) => {
    const file = `${name}.toml`;
    const dir = new TempDir({ [file]: text });
    await assertMatchesCli(t, dir, await run(dir, file, options));
    assert.deepEqual(await findProblems(t, dir, name), []);
  });
}

// Guards against the tests above passing vacuously because `lintReport` detects nothing.
test("detects problems in a broken report", async (t) => {
  const dir = new TempDir({ "small.toml": SMALL });
  await run(dir, "small.toml");

  const label = '<text x="4300" y="200" font-size="50">far too small</text>';
  const badMarkup = `<p class="lead">99.9% of reads are stale</p>
    <svg width="2000" height="900"></svg>
    <svg class="chart" viewBox="0 0 4400 400">${label}${label}</svg>`;
  dir.write(REPORT, dir.read(REPORT).replace("</header>", `${badMarkup}</header>`));

  const problems = await findProblems(t, dir, "broken");
  const expected = [
    "first screen",
    "sideways",
    'small" has 4.',
    "leaves",
    "overlap",
    "no table has",
  ];
  for (const problem of expected) assertIncludes(problems.join("\n"), problem);
});
