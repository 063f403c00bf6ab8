// The last chart, checked against the published results and the presets, and the links after it.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertNear } from "../support/assert.js";
import { DARK_PHONE, DESKTOP } from "../support/browser.js";
import { fetchLessons, repositoryFile } from "../support/edgelag.js";
import { Game, SLIDER_TTLS } from "./game.js";

// A Rust test compares this file with the engine.
const { systems } = JSON.parse(repositoryFile("src/teach/pages/catch/stored.json"));

const CACHE_LESSONS = [
  "05-what-a-ttl-costs",
  "06-which-ttl",
  "07-do-tiers-add",
  "10-ttl-purge-or-both",
];

/** A preset's mean read latency and stale rate, at the precision that the game stores. */
function storedPoint(preset) {
  const { ms, stale } = systems[preset];
  return { ms, stale };
}

/** In the page: reads each point off the axis labels, as a person would. */
function readChart() {
  function valueOn(axis, coordinate, position) {
    const ticks = [...byId(axis).querySelectorAll(".tick")].map((tick) => ({
      at: Number(tick.querySelector("line").getAttribute(coordinate)),
      value: parseFloat(tick.textContent),
    }));
    ticks.sort((a, b) => Math.abs(a.at - position) - Math.abs(b.at - position));
    const [near, next] = ticks;
    return interpolate(near.value, next.value, (position - near.at) / (next.at - near.at));
  }

  const points = {};
  for (const mark of document.querySelectorAll(".system, #yours")) {
    const { cx, cy } = mark.querySelector("circle");
    points[mark.id] = {
      ms: valueOn("ms-axis", "x1", cx.baseVal.value),
      stale: valueOn("stale-axis", "y1", cy.baseVal.value) / 100,
    };
  }
  return points;
}

function assertSamePoint(actual, expected) {
  assertNear(actual.ms, expected.ms, 0.01, "latency");
  assertNear(actual.stale, expected.stale, 1e-4, "stale rate");
}

function describePoint({ ms, stale }) {
  const percent = Math.round(100 * stale);
  return `${percent}% of answers are old, and readers wait ${Math.round(ms)} ms on average.`;
}

for (const { screen, systems } of [
  { screen: DESKTOP, systems: 15 },
  { screen: DARK_PHONE, systems: 7 },
]) {
  test(`the axes give each system's published values on a ${screen.name}`, async (t) => {
    const game = await Game.open(t, "#you", { screen });
    assert.ok((await game.count("#ms-axis .tick")) >= 4);
    assert.ok((await game.count("#stale-axis .tick")) >= 4);

    const points = await game.page.evaluate(readChart);
    delete points.yours;
    assert.equal(Object.keys(points).length, systems);
    for (const [preset, point] of Object.entries(points)) {
      const published = storedPoint(preset);
      assertSamePoint(point, published);
      await game.activate(preset);
      await game.assertSays(describePoint(published));
    }
    game.assertQuiet();
  });
}

// Expected: the presets. Only workers-kv is a cache without purges, and its TTL is 60 seconds.
test("only a system with the same cache and similar values is like yours", async (t) => {
  const game = await Game.open(t, "#you");
  const stored = await game.page.evaluate(() => STORED.yours);

  for (const [index, ttl] of SLIDER_TTLS.entries()) {
    await game.setTtl(ttl);
    const yours = stored[index];
    const points = await game.page.evaluate(readChart);
    assertSamePoint(points.yours, yours);
    await game.assertSays(describePoint(yours));

    if (ttl === 60) {
      await game.assertSays("You built something like Workers KV.");
      await game.assertShows("#goals", "Done: work like a real system");
      assert.equal(await game.count("#workers-kv.like"), 1);
      assertNear(points["workers-kv"].ms / yours.ms, 1, 0.15, "latency ratio");
      assertNear(points["workers-kv"].stale / yours.stale, 1, 0.15, "stale rate ratio");
    } else {
      await game.assertSays(
        ttl === 0 ? "Near etcd, but built differently." : "Your store among real systems",
      );
      await game.assertShows("#goals", "Goal: work like a real system");
      assert.equal(await game.count(".system.like"), 0);
    }
  }
});

/** In the page: the chart's visible labels, with their bounds. */
function visibleLabels() {
  return [...byId("field").querySelectorAll("text")]
    .filter((label) => label.checkVisibility())
    .map((label) => {
      const { x, y, width, height } = label.getBBox();
      return { text: label.textContent, left: x, right: x + width, top: y, bottom: y + height };
    });
}

function overlap(a, b) {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

for (const screen of [DESKTOP, DARK_PHONE]) {
  test(`chart labels fit and don't overlap on a ${screen.name}`, async (t) => {
    const game = await Game.open(t, "#you", { screen });
    for (const ttl of SLIDER_TTLS) {
      await game.setTtl(ttl);
      if (screen === DARK_PHONE) {
        assert.equal(await game.count(".system .crowded"), 0, `a name is hidden at ${ttl} s`);
      }

      const labels = await game.page.evaluate(visibleLabels);
      for (const [index, label] of labels.entries()) {
        const what = `at ${ttl} s, "${label.text}"`;
        assert.ok(label.left >= 0 && label.right <= screen.width, `${what} is off screen`);
        const covered = labels.slice(0, index).find((other) => overlap(label, other));
        assert.ok(!covered, `${what} covers "${covered?.text}"`);
      }
    }
  });
}

test("the ending names edgelag and links to the lessons about caches", async (t) => {
  const game = await Game.open(t, "#end", { screen: DARK_PHONE });
  const links = game.page.locator("#next-lessons a");
  await game.assertShows("#ending", "part of edgelag");
  await game.assertShows("#ending", "For the lessons, run edgelag play.");
  assert.equal(await links.count(), 0);

  const lessons = await fetchLessons(await game.serve(t, "#end"));
  assert.equal(await game.text("#without-playground"), "");
  assert.equal(await game.count("#first-lesson[href$='#01-how-eventual']"), 1);
  const names = await links.evaluateAll((all) => all.map((link) => link.hash.slice(1)));
  assert.deepEqual(names, CACHE_LESSONS);

  await links.first().click();
  await game.page.waitForURL((url) => url.pathname === "/playground");
  const { title } = lessons.find(({ name }) => name === CACHE_LESSONS[0]);
  await game.page.getByRole("heading", { name: title }).waitFor();
});
