// Reports for published and odd scenarios are readable on a desktop and on a phone. Set
// EDGELAG_PICTURES to a folder to save screenshots of them.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";

import { assertIncludes } from "../support/assert.js";
import { DESKTOP, PHONE, Tab } from "../support/browser.js";
import { Folder, SMALL, repositoryPath } from "../support/edgelag.js";
import { findFaults } from "./faults.js";
import { ODD_SCENARIOS } from "./odd.js";

const REPORT = "out/report.html";

/** Shortens runs that take several seconds. Those with faults or peaks need their full duration. */
const SHORTER = {
  "capacity-plan": "--set sample=100000",
  "capacity-plan-cheapest": "--set warmup=30s --set duration=2min",
  "edge-cache-ttl": "--set duration=20min",
  "global-kv": "--set warmup=10s --set duration=30s",
  "large-service": "--set duration=2h",
  pbs: "--set duration=20min",
};

/** With only two trials, thresholds may fail or be inconclusive. */
async function run(folder, scenario, options = "") {
  const command = `run -o out --trials 2 ${options}`;
  return folder.run(command, { args: [scenario], exitCodes: [0, 1, 3] });
}

async function saveScreenshots(page, name) {
  const folder = process.env.EDGELAG_PICTURES;
  if (!folder) return;

  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    const path = repositoryPath(join(folder, `${name}-${colorScheme}.png`));
    await page.screenshot({ path, fullPage: true });
  }
}

/** Opens a folder's report on both screens, and returns what is wrong with it. */
async function reportFaults(t, folder, name) {
  const faults = [];
  for (const screen of [DESKTOP, PHONE]) {
    const tab = await Tab.blank(t, screen);
    await tab.load(folder.url(REPORT));
    await saveScreenshots(tab.page, `${name}-${screen.width}`);

    const found = await tab.page.evaluate(findFaults, screen.width);
    found.push(...tab.messages, ...tab.requests.filter((url) => url.startsWith("http")));
    faults.push(...found.map((fault) => `${screen.name}: ${fault}`));
  }
  return faults;
}

/** Without JavaScript, the page has the summary lines and the table values of the terminal. */
async function assertSameAsTerminal(t, folder, printed) {
  const tab = await Tab.blank(t, DESKTOP, { javaScriptEnabled: false });
  await tab.page.goto(folder.url(REPORT));

  const withoutSpaces = (text) => text.replace(/\s/g, "");
  const texts = await tab.page.locator(".lead, #table tbody td > span").allTextContents();
  assert.ok(texts.length > 0);
  for (const text of texts) assertIncludes(withoutSpaces(printed), withoutSpaces(text));
}

const published = readdirSync(repositoryPath("scenarios")).filter((file) => file.endsWith(".toml"));
for (const file of published) {
  const name = basename(file, ".toml");
  test(`the report for ${name} is readable`, async (t) => {
    const folder = new Folder();
    const printed = await run(folder, repositoryPath(`scenarios/${file}`), SHORTER[name]);
    await assertSameAsTerminal(t, folder, printed);
    assert.ok(Buffer.byteLength(folder.read(REPORT)) < 500_000, "the page is too large");
    assert.deepEqual(await reportFaults(t, folder, name), []);
  });
}

for (const { name, text, options } of ODD_SCENARIOS) {
  test(`the report for the odd scenario ${name} is readable`, async (t) => {
    const file = `${name}.toml`;
    const folder = new Folder({ [file]: text });
    await assertSameAsTerminal(t, folder, await run(folder, file, options));
    assert.deepEqual(await reportFaults(t, folder, name), []);
  });
}

// The other tests would also pass if `findFaults` never found anything.
test("the faults in a broken report are found", async (t) => {
  const folder = new Folder({ "small.toml": SMALL });
  await run(folder, "small.toml");

  const label = '<text x="4300" y="200" font-size="50">far too small</text>';
  const damage = `<p class="lead">99.9% of reads are stale</p>
    <svg width="2000" height="900"></svg>
    <svg class="chart" viewBox="0 0 4400 400">${label}${label}</svg>`;
  folder.write(REPORT, folder.read(REPORT).replace("</header>", `${damage}</header>`));

  const found = await reportFaults(t, folder, "broken");
  const expected = [
    "first screen",
    "sideways",
    'small" has 4.',
    "leaves",
    "overlap",
    "no table has",
  ];
  for (const fault of expected) assertIncludes(found.join("\n"), fault);
});
