// Checks the game's network partition (cut cable) scenes against the simulator.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DARK_PHONE, DESKTOP } from "../support/browser.js";
import { NIGHTLY } from "../support/tier.js";
import { CUT_MS, TRIAL, trialWithCut } from "./engine.js";
import { Game, toReads } from "./game.js";

const CITIES = Object.keys(TRIAL).sort();
const CATS = "#map [href='#glyph-cat']";

/**
 * Selects `policy` and asserts that the game matches the simulator. Returns the read count per
 * picture during the partition.
 */
async function choosePolicy(game, cutCity, policy) {
  const expected = await trialWithCut(cutCity, policy);
  assert.deepEqual(Object.keys(expected).sort(), CITIES);
  await game.activate(policy);

  const counts = { dog: 0, cat: 0, none: 0 };
  for (const [city, reads] of Object.entries(expected)) {
    const responses = await game.page.evaluate(
      (city) => responsesWithOutage(city, player.outage),
      city,
    );
    assert.deepEqual(toReads(responses), reads);

    const actual = await game.pictureIn(city);
    for (const { picture } of reads.filter(({ ms }) => ms >= 0 && ms < CUT_MS)) {
      assert.equal(actual, picture, `${city} shows ${actual} instead of ${picture}`);
      counts[picture] += 1;
    }
  }

  const { dog, cat, none } = counts;
  assert.equal(
    await game.text("#counts"),
    `Reads in all cities, in 10 seconds ${dog} new ${cat} old ${none} refused`,
  );
  assert.equal(await game.count(".angry"), cat + none);
  return counts;
}

// Expected values come from the simulator's history. This also checks the game's CAP claim: the
// "refuse" policy never serves stale data, and the "answer" policy never fails a read.
for (const city of CITIES) {
  const tier = city === CITIES[0] ? {} : NIGHTLY;
  test(`matches the simulator with ${city} partitioned`, tier, async (t) => {
    const game = await Game.open(t, "#cable", { screen: DARK_PHONE });
    await game.activate(`cut-${city}`);
    await game.activate("next");
    await game.assertSays("cannot reach Paris");
    assert.equal(await game.pictureIn(city), "wait");
    assert.equal(await game.count(".city[data-picture=dog]"), CITIES.length);

    const answerCounts = await choosePolicy(game, city, "answer");
    assert.ok(answerCounts.cat > 0);
    assert.equal(answerCounts.none, 0);
    await game.assertSays("Now try the other.");

    const refuseCounts = await choosePolicy(game, city, "refuse");
    assert.equal(refuseCounts.cat, 0);
    assert.ok(refuseCounts.none > 0);
    assert.equal(await game.count(CATS), 0);
    await game.assertSays(
      "Serve every request, or never give an old answer: no system can promise both.",
    );

    await game.activate("next");
    assert.equal(await game.pictureIn(city), "none");
    await game.activate("again");
    await game.assertSays("everyone sees the dog");
    assert.equal(await game.count(".city:not([data-picture=dog])"), 0);
    assert.equal(
      await game.text("#names"),
      `Answer: ${answerCounts.cat} old, none refused. Eventually consistent ` +
        `Refuse: none old, ${refuseCounts.none} refused. Strongly consistent`,
    );
    game.assertQuiet();
  });
}

test("the refuse policy hides the cat immediately", async (t) => {
  const game = await Game.open(t, "#cable", { endlessMotion: true });
  for (const id of ["cut-NRT", "next", "skip", "answer", "skip"]) await game.activate(id);
  assert.equal(await game.pictureIn("NRT"), "cat");

  await game.activate("refuse");
  await game.assertShows("#skip", "Skip");
  assert.equal(await game.count(CATS), 0);
  assert.equal(await game.count(".angry.answer"), 0);
  await game.assertShows("#counts", " 0 old");
});

/** Lists the cities each cable touches, in path order. Runs in the page. */
function citiesOnCables() {
  const stage = byId("stage").getBoundingClientRect();
  const ringWidth = 5;

  function cityAt({ x, y }) {
    return [...document.querySelectorAll(".city")].find((city) => {
      const box = city.getBoundingClientRect();
      const centerX = box.x + box.width / 2 - stage.x;
      const centerY = box.y + box.height / 2 - stage.y;
      return Math.hypot(x - centerX, y - centerY) <= box.width / 2 + ringWidth;
    });
  }

  return [...byId("cables").querySelectorAll("path")].map((cable) => {
    const cityIds = new Set();
    for (let length = 0; length < cable.getTotalLength(); length += 2) {
      const city = cityAt(cable.getPointAtLength(length));
      if (city) cityIds.add(city.id);
    }
    return [...cityIds];
  });
}

const SCREENS = [
  DESKTOP,
  DARK_PHONE,
  { ...DARK_PHONE, name: "phone in landscape", width: DARK_PHONE.height, height: DARK_PHONE.width },
  { ...DESKTOP, name: "tablet", width: 768, height: 1024 },
];

// cities.toml is a star topology centered on Paris. A cable drawn behind a third city would
// wrongly suggest that traffic is routed through that city.
for (const screen of SCREENS) {
  test(`each cable joins Paris and one city on a ${screen.name}`, async (t) => {
    const game = await Game.open(t, "#cable", { screen });
    await game.assertSays("Swipe across a cable");

    const cables = await game.page.evaluate(citiesOnCables);
    const expected = CITIES.map((city) => ["CDG", city]);
    assert.deepEqual(cables.sort(), expected);
  });
}

// Without purges, the caches in cities.toml are pull-only, so the first message must be a request.
test("a picture travels only after a request", async (t) => {
  const game = await Game.open(t, "#heal", { endlessMotion: true });
  await game.assertSays("Paris sends nothing by itself.");
  assert.equal(await game.count(".flying"), 0);

  await game.activate("again");
  assert.equal(await game.count(".flying"), 1);
  assert.equal(await game.count(".flying [href='#glyph-question']"), 1);
  const left = (selector) => game.first(selector).evaluate((element) => element.style.left);
  assert.equal(await left(".flying"), await left("#NRT"));
});
