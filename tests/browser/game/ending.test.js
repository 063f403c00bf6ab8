// Tests the game's final scene and its lesson links.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DARK_PHONE } from "../support/browser.js";
import { fetchLessons } from "../support/edgelag.js";
import { Game } from "./game.js";

const CACHE_LESSONS = [
  "01-what-a-ttl-costs",
  "02-my-own-write",
  "03-do-tiers-add",
  "04-deleted-file",
];

test("the ending credits edgelag and links to the cache lessons", async (t) => {
  const game = await Game.open(t, "#end", { screen: DARK_PHONE });
  const links = game.page.locator("#next-lessons a");
  await game.assertShows("#ending", "part of edgelag");
  await game.assertShows("#ending", "For the lessons, run edgelag play.");
  assert.equal(await links.count(), 0);

  const lessons = await fetchLessons(await game.serve(t, "#end"));
  assert.equal(await game.text("#without-playground"), "");
  assert.equal(await game.count("#first-lesson[href$='#01-what-a-ttl-costs']"), 1);
  const names = await links.evaluateAll((anchors) => anchors.map((link) => link.hash.slice(1)));
  assert.deepEqual(names, CACHE_LESSONS);

  await links.first().click();
  await game.page.waitForURL((url) => url.pathname === "/playground");
  const { title } = lessons.find(({ name }) => name === CACHE_LESSONS[0]);
  await game.page.getByRole("heading", { name: title }).waitFor();
});
