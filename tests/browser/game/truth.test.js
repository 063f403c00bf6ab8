// The first six scenes, checked against the simulator: the cache rule, the formulas and the text.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertNear, eventually } from "../support/assert.js";
import { Folder, csvRows, repositoryFile } from "../support/edgelag.js";
import { TRIAL } from "./engine.js";
import { Game, SLIDER_TTLS, toReads } from "./game.js";

/** When the scene `why` takes place. */
const WHY_MS = 20_000;

/** What a city's latest read returned. */
function pictureAt(city, ms) {
  return TRIAL[city].findLast((read) => read.ms <= ms).picture;
}

test("every read on the maps matches the simulator's history", async (t) => {
  const { page } = await Game.open(t, "");
  assert.equal(await page.evaluate(() => CACHES.length), Object.keys(TRIAL).length);

  for (const [city, reads] of Object.entries(TRIAL)) {
    const answers = await page.evaluate((city) => answersUntil(city, Infinity), city);
    assert.deepEqual(toReads(answers), reads);
  }
});

// Expected: the simulator's history, in which every city has the dog after a minute.
test("cities that were asked earlier don't keep their cat", async (t) => {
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

test("each cat's story matches the simulator's history to the second", async (t) => {
  const game = await Game.open(t, "#why");

  for (const [city, reads] of Object.entries(TRIAL)) {
    const expected = pictureAt(city, WHY_MS);
    assert.equal(await game.pictureIn(city), expected, city);
    await game.activate(city);
    if (expected === "dog") {
      await game.assertSays("has the dog.");
      continue;
    }

    // The story has four numbers: when the cat was stored, 0, 20, and the seconds left.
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

/** In the page: the readers that the chart paints next. */
function paintedReaders() {
  const painted = [];
  const { paint } = Readers.prototype;
  Readers.prototype.paint = function (options) {
    Readers.prototype.paint = paint;
    painted.push(...this.all);
    paint.call(this, options);
  };
  current.layOut();

  const simulated = simulation.answers.get(player.ttl);
  return painted.map(({ number, time, answer }) => ({
    time,
    seesDog: answer.picture === "dog",
    waits: answer.source === "paris",
    isSimulated: answer === simulated[number],
    line: shareOfDogs(time, player.ttl),
  }));
}

// Expected: the text and the line on the screen. A count among 1,000 readers has a standard
// deviation of at most 16, and the tolerance is four standard deviations.
test("simulated readers fit the text and the line", async (t) => {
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
    const share = 1 / (Number(ttl) + 1);
    const deviation = Math.sqrt(1000 * share * (1 - share));
    assert.ok(Math.abs(waiting - 1000 * share) <= 4 * deviation, `TTL ${ttl}: ${waiting} wait`);
  }
  game.assertEmptyConsole();
});

// Expected by hand: the last cat expires after the TTL, and one reader in TTL + 1 waits. So 10 and
// 20 seconds meet both goals, and the slider starts elsewhere.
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

/** In the page: the shares of `size` readers that see the dog, and that wait for Paris. */
function sampleReaders({ size, time, ttl }) {
  const answers = Array.from({ length: size }, (_, number) => answerToReader(number, time, ttl));
  return {
    dogs: answers.filter(({ picture }) => picture === "dog").length / size,
    waiting: answers.filter(({ source }) => source === "paris").length / size,
  };
}

async function assertSameDogs(page, ttl, visibility) {
  const probes = visibility.filter((row) => row.source === "probe" && row.location === "NRT");
  assert.ok(probes.length >= 6);

  for (const probe of probes) {
    const time = Number(probe.t_s);
    const line = await page.evaluate(({ time, ttl }) => shareOfDogs(time, ttl), { time, ttl });
    const { dogs } = await page.evaluate(sampleReaders, { size: SAMPLE_SIZE, time, ttl });
    assertNear(line, parseFloat(probe.p_fresh), 0.021, `the line at ${time} s`);
    assertNear(dogs, line, 0.021, `readers at ${time} s`);
  }
}

async function assertSameWaiting(page, ttl, summary) {
  const hits = summary.find((row) => row.metric === "hit_ratio" && row.location === "*");
  const missRatio = 1 - hits.value;
  const formula = await page.evaluate((ttl) => 1 / readsPerFetch(ttl), ttl);
  const { waiting } = await page.evaluate(sampleReaders, { size: SAMPLE_SIZE, time: 30, ttl });

  assertNear(formula, missRatio, 0.005 * missRatio, "the formula");
  assertNear(waiting, missRatio, 4 * Math.sqrt(missRatio / SAMPLE_SIZE), "waiting readers");
}

// Expected: the simulator's probes and hit ratio. It follows about 9,000 writes, and the game asks
// 10,000 readers. The tolerance is four standard errors, each at most 0.0053.
for (const ttl of [5, 60]) {
  test(`lines and readers agree with the simulator at a TTL of ${ttl} s`, async (t) => {
    const scenario = repositoryFile("tests/browser/game/many-pictures.toml");
    const folder = new Folder({ "many.toml": scenario.replace('"60s"', `"${ttl}s"`) });
    await folder.run("run many.toml -o out -q");

    const { page } = await Game.open(t, "");
    await assertSameDogs(page, ttl, csvRows(folder.read("out/visibility.csv")));
    await assertSameWaiting(page, ttl, csvRows(folder.read("out/summary.csv")));
  });
}
