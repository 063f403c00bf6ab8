// Tests that playback renders the recorded messages and reads, stepping forward or backward.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Playground } from "./playground/playground.js";
import { assertIncludes } from "./support/assert.js";
import { DARK_PHONE, DESKTOP, Tab } from "./support/browser.js";
import { TempDir, fetchPlayground, repositoryFile, repositoryPath } from "./support/edgelag.js";

async function recordQuickstart(server) {
  const text = repositoryFile("scenarios/quickstart.toml");
  const response = await fetch(`${server}/answer`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ request: "record", name: "quickstart", text }),
  });
  const recording = await response.json();
  assert.equal(recording.failure, undefined);
  return recording;
}

/** Opens a quickstart playback from unbundled modules, exposing `world` and `selected` globals. */
async function openPlayback(t, screen = DESKTOP) {
  const server = await new TempDir().serve(t);
  const recording = await recordQuickstart(server);
  const playground = await fetchPlayground(server);
  const [style] = playground.match(/<style>.*?<\/style>/s);
  const [land] = playground.match(/<script[^>]*"land-outline".*?<\/script>/s);
  const body = `<!DOCTYPE html>
    <meta name="viewport" content="width=device-width">
    ${style}${land}
    <main style="margin: 8px"></main>`;

  const tab = await Tab.blank(t, screen);
  await tab.page.route("**", (route) => {
    const { pathname } = new URL(route.request().url());
    if (!pathname.endsWith(".js"))
      return route.fulfill({ body, contentType: "text/html; charset=utf-8" });
    return route.fulfill({ path: repositoryPath(`src/teach/pages${pathname}`) });
  });
  await tab.load(server);
  await tab.page.evaluate(async (recording) => {
    const { createWorld } = await import("/playback/world.js");
    window.selected = [];
    const onSelect = (read) => selected.push(read);
    window.world = createWorld(document.querySelector("main"), recording, { onSelect });
  }, recording);
  return { tab, page: tab.page, recording };
}

test("the map draws exactly the in-flight messages", async (t) => {
  const { tab, page, recording } = await openPlayback(t);
  const { messages, from_ns, until_ns } = recording;
  const midpoints = messages
    .map(({ sent_ns, arrives_ns }) => (sent_ns + arrives_ns) / 2)
    .filter((ns) => from_ns <= ns && ns <= until_ns);
  assert.ok(midpoints.length > 5);

  for (const midpoint of midpoints) {
    const now = await page.evaluate((ns) => {
      world.seek(ns / 1e9);
      return Math.round(world.time * 1e9);
    }, midpoint);
    const inFlight = messages.filter(
      ({ sent_ns, arrives_ns }) => sent_ns <= now && now < arrives_ns,
    );
    assert.equal(await tab.count(".flight"), inFlight.length, `messages at ${now} ns`);
  }
  tab.assertEmptyConsole();
});

test("playback steps to stale reads and back", async (t) => {
  const { tab, page, recording } = await openPlayback(t);
  const stale = recording.operations.filter((read) => read.behind > 0 && read.ended_ns !== null);
  assert.equal(await tab.count(".stale-read"), stale.length);

  await tab.first(".next-stale").click();
  assertIncludes(await tab.text(".caption"), "although a newer one committed");

  const snapshot = () =>
    page
      .locator(".store, .flight, .note")
      .evaluateAll((parts) => parts.map((part) => part.outerHTML).sort());
  const snapshots = [];
  for (let step = 0; step < 12; step += 1) {
    snapshots.push(await snapshot());
    await page.evaluate(() => world.step(1));
  }
  for (const expected of snapshots.toReversed()) {
    await page.evaluate(() => world.step(-1));
    assert.deepEqual(await snapshot(), expected);
  }

  await page.evaluate(() => world.stepToStale(1));
  await tab.first(".caption .why").click();
  const [read] = await page.evaluate(() => selected);
  assert.equal(read.namespace, "preferences");
  assert.ok(stale.some(({ begun_ns }) => begun_ns === read.begun_ns));
  tab.assertEmptyConsole();
});

test("playback starts before the write and ends with populated stores", async (t) => {
  const { page } = await openPlayback(t);
  // Simulate the redraw that follows a resize.
  await page.evaluate(() => world.map.draw());
  assert.equal(await page.evaluate(() => world.playback().atEnd()), true, "Play must rewind");

  const secondsToWrite = await page.evaluate(() => {
    const { operations, featured } = world.replay;
    const write = operations.find(({ committed }) => committed === featured.missed);
    return world.tempo.played(write.begun);
  });
  assert.ok(secondsToWrite < 2.001, `the missed write comes after ${secondsToWrite} s`);

  async function storesBeforeEnd(seconds) {
    await page.evaluate((seconds) => world.seek(world.replay.until - seconds), seconds);
    return page
      .locator(".map .store")
      .evaluateAll((stores) => stores.map((store) => store.classList + store.textContent));
  }
  assert.deepEqual(await storesBeforeEnd(0), await storesBeforeEnd(1e-6));
});

// A leftover selection would show one stale read's explanation under another.
test("the selection tracks the displayed read", async (t) => {
  const { page } = await openPlayback(t);
  const [first, second] = await page.evaluate(() => {
    const { stale } = world.replay;
    world.select(stale[0]);
    world.stepToStale(1);
    world.seek(stale[2].ended);
    return stale.map((read) => read.begun_ns);
  });

  const selections = await page.evaluate(() => selected.map((read) => read && read.begun_ns));
  assert.deepEqual(selections, [first, second, null]);
});

async function openReplayTab(t, scenario) {
  const playground = await Playground.open(t, { files: { "mine.toml": scenario } });
  await playground.first("#world-tab").click();
  return playground;
}

test("the replay shows the failed flow from the headline", async (t) => {
  const tab = await openReplayTab(t, repositoryFile("scenarios/user-preferences.toml"));
  assert.match(await tab.text(".world h3"), /^Why does Tokyo still read/);
  assert.match(await tab.text(".world .caption"), /committed 10(\.\d+)? s before the read/);
  tab.assertQuiet();
});

test("the replay blames a lost purge", async (t) => {
  const scenario = repositoryFile("src/teach/lessons/02-my-own-write/scenario.toml");
  const purge = 'cache.edge.purge = { by = "key", loss = "10%" }';
  const tab = await openReplayTab(t, scenario.replace("cache.edge", `${purge}\ncache.edge`));
  assertIncludes(await tab.text(".world .caption"), "the purge from Berlin to Singapore was lost");
});

test("playback runs on a phone", async (t) => {
  const { tab, page } = await openPlayback(t, DARK_PHONE);
  await tab.first(".play").click();
  // Poll on every frame. A locator polls less often and could miss a short-lived message.
  await page.waitForFunction(() => document.querySelector(".flight"));
  await tab.assertNoSidewaysScrolling("html");
  tab.assertEmptyConsole();
});
