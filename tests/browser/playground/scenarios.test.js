// Tests library search and the scenario editor.

import assert from "node:assert/strict";
import { test } from "node:test";

import { PHONE } from "../support/browser.js";
import { SMALL, TempDir } from "../support/edgelag.js";
import { Playground } from "./playground.js";

test("search is keyboard accessible", async (t) => {
  const playground = await Playground.open(t);
  const { page } = playground;
  await playground.tabTo("browse", 10);
  await page.keyboard.press("Enter");
  assert.equal(await playground.focusedId(), "search");
  assert.equal(await playground.countVisible("#groups summary"), 2);
  assert.equal(await playground.countVisible("#groups button"), 0);

  await page.keyboard.type("edge eight");
  assert.equal(await playground.text("#found"), "1 scenario found");
  await page.keyboard.press("Enter");
  await page.waitForURL(/#quickstart$/);
  await playground.waitForRun();
  assert.equal(await playground.focusedId(), "browse");
  assert.equal(await playground.countVisible("dialog"), 0);
  playground.assertQuiet();
});

test("an error replaces the summary, links to its line, and clears when fixed", async (t) => {
  const playground = await Playground.open(t);
  await playground.goTo("quickstart");
  const editor = playground.first("#editor");
  const valid = await editor.inputValue();

  // Edit with the panel closed, to verify that the error link opens it.
  const edit = (text) =>
    editor.evaluate((element, text) => {
      element.value = text;
      element.dispatchEvent(new Event("input"));
    }, text);

  await edit(valid.replace("replicas =", "replcas ="));
  await playground.waitForText("#errors button", "Line 12");
  assert.equal(await playground.text("#summary"), "");

  await playground.first("#errors button").click();
  assert.equal(await playground.focusedId(), "editor");
  assert.equal(await playground.text(".marks mark"), "replcas");

  await edit(valid);
  await playground.waitForRun();
  assert.equal(await playground.text("#errors"), "");
  playground.assertQuiet();
});

test("a scenario can extend another file", async (t) => {
  const files = { "base.toml": SMALL, "mine.toml": 'extends = "base.toml"\ntrials = 3\n' };
  const playground = await Playground.open(t, { files });
  assert.match(await playground.text(".setup"), /3 trials/);
  playground.assertQuiet();
});

test("the game, the lessons, and the builder link to each other", async (t) => {
  const tab = await Playground.blank(t, PHONE);
  const follow = (name) => tab.page.getByRole("link", { name, exact: true }).click();
  await tab.page.goto(await new TempDir().serve(t));

  await follow("Lessons");
  await tab.first("#lesson").waitFor();
  await follow("Game");
  await follow("Build a system");
  await tab.waitForText("#title", "My system");
});
