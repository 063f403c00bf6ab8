// The README's screenshot of the game. `SNAPSHOTS=overwrite` retakes it.

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { test } from "node:test";

import { repositoryPath } from "../support/edgelag.js";
import { Game } from "./game.js";

const FILE = repositoryPath("docs/src/images/game.png");
const MAX_BYTES = 120_000;

/** Narrow enough to stay readable on a phone. Its background stands out on white and dark pages. */
const SCREEN = { name: "screenshot", width: 680, height: 510, colorScheme: "light" };

/** In the page: asks every city in the last second with a cat, and ends with the cat's city. */
async function askAllCities() {
  let now = 0;
  performance.now = () => now;
  await map.onCity(TOKYO);

  const hasCat = (city, time) => answerAt(city, time, [time]).picture === "cat";
  const seconds = [...Array(SPAN).keys()];
  const time = seconds.findLast((time) => CACHES.some((city) => hasCat(city, time)));
  const last = CACHES.find((city) => hasCat(city, time));
  now = 1000 * (time - FIRST_QUESTION);
  for (const city of [...CACHES, last]) await map.onCity(city);

  markCities("named", [last, PARIS]);
  /** @type {HTMLElement} */ (document.activeElement).blur();
}

// Pixels depend on the installed fonts, so this checks only the scene and the file size.
test("the screenshot shows old and new values at once", async (t) => {
  const game = await Game.open(t, "#ask", { screen: SCREEN });
  await game.assertSays("What does Tokyo see?");
  await game.page.evaluate(askAllCities);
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
