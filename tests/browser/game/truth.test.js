// Checks the cache logic, formulas, and text in the game's first six scenes against the simulator.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertNear, eventually } from "../support/assert.js";
import { TempDir, csvRows, repositoryFile } from "../support/edgelag.js";
import { TRIAL } from "./engine.js";
import { Game, SLIDER_TTLS, toReads } from "./game.js";

/** Time of the `why` scene, relative to the write. */
const WHY_MS = 20_000;

/** Returns the picture that `city` last read at or before `ms`. */
function pictureAt(city, ms) {
  return TRIAL[city].findLast((read) => read.ms <= ms).picture;
}

test("map reads match the simulator's history", async (t) => {
  const { page } = await Game.open(t, "");
  assert.equal(await page.evaluate(() => CACHES.length), Object.keys(TRIAL).length);

  for (const [city, reads] of Object.entries(TRIAL)) {
    const responses = await page.evaluate((city) => responsesUntil(city, Infinity), city);
    assert.deepEqual(toReads(responses), reads);
  }
});

// In the simulator's history, every city converges on the dog within a minute.
test("previously queried cities don't stay stale", async (t) => {
  const game = await Game.open(t, "#ask");
  const setClock = (ms) =>
    game.page.evaluate((ms) => {
      performance.now = () => ms;
    }, ms);

  await setClock(0);
  await game.activate("NRT");
  assert.equal(await game.pictureIn("NRT"), "cat");

  await setClock(69_000);
  await game.activate("LOS");
  await game.assertSays("Lagos sees the dog. 70 seconds later");
  assert.equal(await game.pictureIn("NRT"), pictureAt("NRT", 70_000));
});

test("stale read explanations match the simulator to the second", async (t) => {
  const game = await Game.open(t, "#why");

  for (const [city, reads] of Object.entries(TRIAL)) {
    const expected = pictureAt(city, WHY_MS);
    assert.equal(await game.pictureIn(city), expected, city);
    await game.activate(city);
    if (expected === "dog") {
      await game.assertSays("has the dog.");
      continue;
    }

    // The explanation contains four numbers: the cache fill time, 0, 20, and the remaining TTL.
    const seconds = (await game.text(".story")).match(/\d+/g).map(Number);
    const storedMs = -1000 * seconds[0];
    const expiryMs = WHY_MS + 1000 * seconds[3];
    assert.equal(expiryMs - storedMs, 60_000, city);
    assert.ok(reads.some(({ ms }) => Math.abs(ms - storedMs) <= 500));

    for (const { ms, picture } of reads) {
      if (ms <= storedMs || Math.abs(ms - expiryMs) <= 500) continue;
      assert.equal(picture === "cat", ms < expiryMs, `${city} reads the ${picture} at ${ms} ms`);
    }
  }
  game.assertQuiet();
});

/** Forces a repaint and captures the readers that the chart draws. Runs in the page. */
function paintedReaders() {
  const readers = [];
  const { paint } = Readers.prototype;
  Readers.prototype.paint = function (options) {
    Readers.prototype.paint = paint;
    readers.push(...this.all);
    paint.call(this, options);
  };
  current.layOut();

  const simulatedResponses = simulation.answers.get(player.ttl);
  return readers.map(({ number, time, answer }) => ({
    time,
    seesDog: answer.picture === "dog",
    waits: answer.source === "paris",
    isSimulated: answer === simulatedResponses[number],
    line: dogFraction(time, player.ttl),
  }));
}

// Expected values come from the on-screen text and curve. The tolerance is 4σ, and a count over
// 1,000 readers has σ ≤ 16.
test("simulated readers match the text and curve", async (t) => {
  const game = await Game.open(t, "");
  const { page } = game;
  await game.serve(t, "#keep");

  const claims = [
    [60, "Everyone sees the dog after 60 seconds. About 1 reader in 61 waits"],
    [10, "Everyone sees the dog after 10 seconds. About 1 reader in 11 waits"],
    [0, "Nobody sees the cat. Everybody waits"],
  ];
  for (const [ttl, claim] of claims) {
    await game.setTtl(ttl);
    await game.assertSays(claim);
    await eventually(async () => {
      assert.ok(await page.evaluate((ttl) => simulation.answers.has(ttl), ttl));
    });
    const readers = await page.evaluate(paintedReaders);
    assert.equal(readers.length, 1000);

    for (const { isSimulated, seesDog, time } of readers) {
      assert.ok(isSimulated);
      assert.ok(seesDog || time < ttl, `TTL ${ttl}: a cat at ${time} s`);
    }
    const dogs = readers.filter((reader) => reader.seesDog).length;
    const expectedDogs = readers.reduce((sum, reader) => sum + reader.line, 0);
    assertNear(dogs, expectedDogs, 64, `dogs at TTL ${ttl}`);

    const waiting = readers.filter((reader) => reader.waits).length;
    const missRatio = 1 / (Number(ttl) + 1);
    const stdDev = Math.sqrt(1000 * missRatio * (1 - missRatio));
    assert.ok(Math.abs(waiting - 1000 * missRatio) <= 4 * stdDev, `TTL ${ttl}: ${waiting} wait`);
  }
  game.assertEmptyConsole();
});

// Staleness is bounded by the TTL, and the miss ratio is 1 / (TTL + 1). Only the 10 s and 20 s
// stops meet both goals, and the slider starts on neither.
test("goals are marked done exactly when they hold", async (t) => {
  const game = await Game.open(t, "#keep");
  await game.assertShows("#goals", "Goal: everyone sees the dog");

  for (const ttl of SLIDER_TTLS) {
    await game.setTtl(ttl);
    const fresh = ttl <= 20 ? "Done" : "Goal";
    const fast = ttl >= 9 ? "Done" : "Goal";
    assert.equal(
      await game.text("#goals"),
      `${fresh}: everyone sees the dog within 20 s ${fast}: at most 1 reader in 10 waits`,
    );
  }
});

const SAMPLE_SIZE = 10_000;

/** Samples `size` readers and returns the fresh read and cache miss fractions. Runs in the page. */
function sampleReaders({ size, time, ttl }) {
  const responses = Array.from({ length: size }, (_, number) =>
    simulateReaderResponse(number, time, ttl),
  );
  return {
    dogs: responses.filter(({ picture }) => picture === "dog").length / size,
    waiting: responses.filter(({ source }) => source === "paris").length / size,
  };
}

async function assertFreshnessMatches(page, ttl, visibility) {
  const probes = visibility.filter((row) => row.source === "probe" && row.location === "NRT");
  assert.ok(probes.length >= 6);

  for (const probe of probes) {
    const time = Number(probe.t_s);
    const line = await page.evaluate(({ time, ttl }) => dogFraction(time, ttl), { time, ttl });
    const { dogs } = await page.evaluate(sampleReaders, { size: SAMPLE_SIZE, time, ttl });
    assertNear(line, parseFloat(probe.p_fresh), 0.021, `the line at ${time} s`);
    assertNear(dogs, line, 0.021, `readers at ${time} s`);
  }
}

async function assertMissRatioMatches(page, ttl, summary) {
  const hits = summary.find((row) => row.metric === "hit_ratio" && row.location === "*");
  const missRatio = 1 - hits.value;
  const formula = await page.evaluate((ttl) => 1 / readsPerFetch(ttl), ttl);
  const { waiting } = await page.evaluate(sampleReaders, { size: SAMPLE_SIZE, time: 30, ttl });

  assertNear(formula, missRatio, 0.005 * missRatio, "the formula");
  assertNear(waiting, missRatio, 4 * Math.sqrt(missRatio / SAMPLE_SIZE), "waiting readers");
}

// Expected values come from the simulator's probes and hit ratio. With about 9,000 probed writes
// and 10,000 game readers, each standard error is at most 0.0053. The tolerance is four times that.
for (const ttl of [5, 60]) {
  test(`curves and readers match the simulator with a ${ttl} s TTL`, async (t) => {
    const scenario = repositoryFile("tests/browser/game/many-pictures.toml");
    const dir = new TempDir({ "many.toml": scenario.replace('"60s"', `"${ttl}s"`) });
    await dir.run("run many.toml -o out -q");

    const { page } = await Game.open(t, "");
    await assertFreshnessMatches(page, ttl, csvRows(dir.read("out/visibility.csv")));
    await assertMissRatioMatches(page, ttl, csvRows(dir.read("out/summary.csv")));
  });
}
