// Captures the game screenshot for the guide. Set `SNAPSHOTS=overwrite` to update the file.

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { test } from "node:test";

import { repositoryPath } from "../support/edgelag.js";
import { Game } from "./game.js";

const FILE = repositoryPath("docs/src/images/game.png");
const MAX_BYTES = 120_000;

/** A viewport narrow enough to read on a phone, in a theme that shows up on white or dark pages. */
const SCREEN = { name: "screenshot", width: 680, height: 510, colorScheme: "light" };

/**
 * Queries every city during the last second in which one is still stale, finishing on that city.
 * Runs in the page.
 */
async function queryAllCities() {
  let now = 0;
  performance.now = () => now;
  await map.onCity(TOKYO);

  const hasCat = (city, time) => answerAt(city, time, [time]).picture === "cat";
  const seconds = [...Array(SPAN).keys()];
  const time = seconds.findLast((time) => CACHES.some((city) => hasCat(city, time)));
  const staleCity = CACHES.find((city) => hasCat(city, time));
  now = 1000 * (time - FIRST_QUESTION);
  for (const city of [...CACHES, staleCity]) await map.onCity(city);

  markCities("named", [staleCity, PARIS]);
  /** @type {HTMLElement} */ (document.activeElement).blur();
}

// Rendering varies with the installed fonts, so check the scene and file size instead of pixels.
test("the screenshot shows old and new values at once", async (t) => {
  const game = await Game.open(t, "#ask", { screen: SCREEN });
  await game.assertSays("What does Tokyo see?");
  await game.page.evaluate(queryAllCities);
  await game.assertSays("still sees the cat!");
  assert.ok((await game.count(".city[data-picture=dog]")) > 1);
  assert.equal(await game.count(".city[data-picture=cat]"), 1);

  await game.page.locator("footer, #more").evaluateAll((parts) => {
    for (const part of parts) part.remove();
  });
  await game.assertSays("seconds later");
  const screenshot = await game.page.screenshot({ fullPage: true });
  assert.ok(screenshot.length < MAX_BYTES, `${screenshot.length} bytes`);

  if (process.env.SNAPSHOTS === "overwrite") writeFileSync(FILE, screenshot);
  assert.ok(existsSync(FILE));
});
