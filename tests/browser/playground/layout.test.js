// Tests the playground's mobile layout and dark mode.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DARK_PHONE } from "../support/browser.js";
import { Playground } from "./playground.js";

/** Finds elements that overflow the viewport or clip content horizontally. Runs in the page. */
function clippedElements(screenWidth) {
  function isClipped(element) {
    const { left, right } = element.getBoundingClientRect();
    if (left < -1 || right > screenWidth + 1) return true;

    const clips = getComputedStyle(element).overflowX !== "visible";
    return clips && element.scrollWidth > element.clientWidth + 1;
  }

  return [...document.querySelectorAll("html, body *:not(svg *, .skip)")]
    .filter((element) => element.checkVisibility() && isClipped(element))
    .map((element) => element.outerHTML.slice(0, 100));
}

async function assertNothingClipped(page) {
  const clipped = await page.evaluate(clippedElements, DARK_PHONE.width);
  assert.deepEqual(clipped, [], `clipped at ${page.url()}:\n${clipped.join("\n")}`);
}

async function assertOnScreen(page, selector) {
  const { y, height } = await page.locator(selector).first().boundingBox();
  const fits = y >= 0 && y + height <= DARK_PHONE.height;
  assert.ok(fits, `${selector} is off screen at ${page.url()}`);
}

test("a phone shows the controls and the summary together", async (t) => {
  const { page } = await Playground.open(t, { screen: DARK_PHONE });
  await assertOnScreen(page, ".control");
  await assertOnScreen(page, "#summary");
  await assertNothingClipped(page);
});

test("no panel is clipped on a phone", async (t) => {
  const playground = await Playground.open(t, { screen: DARK_PHONE });
  const { page } = playground;
  await playground.first("#charts-tab").click();
  for (const content of ["#world .map", "#text textarea"]) {
    await page.keyboard.press("ArrowRight");
    await playground.first(content).waitFor();
    await assertNothingClipped(page);
  }

  // This scenario has wide tables.
  await playground.goTo("partition");
  await page.locator("details").evaluateAll((elements) => {
    for (const details of elements) details.open = true;
  });
  await assertNothingClipped(page);

  await playground.first("#browse").click();
  await page.keyboard.type("e");
  await assertNothingClipped(page);
  playground.assertQuiet();
});

test("the theme button overrides the system theme in charts", async (t) => {
  const playground = await Playground.open(t);
  const label = playground.first('.chart text[fill="#1F2328"]');
  const color = () => label.evaluate((element) => getComputedStyle(element).fill);
  assert.equal(await color(), "rgb(31, 35, 40)");

  await playground.first("#theme").click();
  assert.equal(await color(), "rgb(232, 234, 237)");
  playground.assertQuiet();
});
