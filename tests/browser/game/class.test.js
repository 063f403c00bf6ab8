// Tests the classroom features: presentation mode, student drawings, and lesson links.

import assert from "node:assert/strict";
import { test } from "node:test";

import { FINISHED } from "../playground/playground.js";
import { fetchLessons } from "../support/edgelag.js";
import { Game } from "./game.js";

/** Builds a chat log with a malformed link, a duplicate, and one flat-line drawing per digit. */
function chatLog(digits) {
  const message = (digit) => `Ann: https://example.org/#change/${digit.repeat(31)}, thanks`;
  return ["#change/short", ...["A", ...digits].map(message)].join("\n");
}

/** Checks whether the thick median line passes through `fraction` at 100 s. Runs in the page. */
function hasInkAt(fraction) {
  const chart = new Chart();
  current.layOut();

  // Copy the pixel to a scratch canvas to avoid Chromium's warning about repeated readbacks.
  const pixel = new OffscreenCanvas(1, 1).getContext("2d");
  pixel.drawImage(byId("plot"), -Math.floor(chart.x(100)), -Math.floor(chart.y(fraction)));
  const [red, green, blue] = pixel.getImageData(0, 0, 1, 1).data;
  return `rgb(${red}, ${green}, ${blue})` === chart.ink.ink;
}

// The lines sit at 0/63, 1/63, and so on, which puts the median of the first 60 at 29.5/63.
test("merges 60 drawings into one chart", async (t) => {
  const game = await Game.open(t, "?present#draw");
  const { page } = game;
  await page.keyboard.press("PageDown");
  await game.assertSays("your class");

  await game.first("#links").fill(chatLog(await page.evaluate(() => DIGITS)));
  await game.assertSays("The first 60 of 64 drawings");
  assert.equal(await page.evaluate(hasInkAt, 29.5 / 63), true);
  assert.equal(await page.evaluate(hasInkAt, 31.5 / 63), false);
  await game.first("#truth").click();
  await game.assertSays("Dotted: the answer.");

  // The drawings survive a scene change and a reload.
  await page.keyboard.press("PageDown");
  await game.assertSays("A steady rise for one minute!");
  await game.first("#dots [href='#class']").click();
  await game.assertSays("60 of 64 drawings");
  await game.restart(await page.evaluate(() => location.hash));
  await game.assertSays("60 drawings");
  game.assertQuiet();
});

/** Collects the "Go deeper" links from every scene. Runs in the page. */
function lessonLinks() {
  return ORDER.flatMap((scene) => {
    go(scene);
    const links = [...document.querySelectorAll("#lessons a")];
    return links.map((link) => ({
      name: link.getAttribute("href").split("#")[1],
      text: link.textContent,
    }));
  });
}

test("lesson links are valid", async (t) => {
  const game = await Game.open(t, "");
  const lessons = await fetchLessons(await game.serve(t, ""));

  const links = await game.page.evaluate(lessonLinks);
  assert.ok(links.length > 0);
  for (const { name, text } of links) {
    const index = lessons.findIndex((lesson) => lesson.name === name);
    assert.ok(index >= 0, `no lesson is named ${name}`);
    assert.equal(text, `Lesson ${index + 1} ${lessons[index].title}`);
  }
});

test("scenario links open the playground", async (t) => {
  const game = await Game.open(t, "");
  await game.serve(t, "#quickstart");
  await game.page.waitForURL((url) => url.pathname === "/playground");
  await game.first(FINISHED).waitFor();
  game.assertEmptyConsole();
});
