// The scenes with a cut cable, checked against the simulator.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DARK_PHONE, DESKTOP } from "../support/browser.js";
import { CUT_MS, TRIAL, trialWithCut } from "./engine.js";
import { Game, toReads } from "./game.js";

const CITIES = Object.keys(TRIAL).sort();
const CATS = "#map [href='#glyph-cat']";

/**
 * Picks a policy in both the game and the simulator, and compares them. Returns how often each
 * picture was read during the cut.
 */
async function choosePolicy(game, cutCity, policy) {
  const expected = await trialWithCut(cutCity, policy);
  assert.deepEqual(Object.keys(expected).sort(), CITIES);
  await game.activate(policy);

  const counts = { dog: 0, cat: 0, none: 0 };
  for (const [city, reads] of Object.entries(expected)) {
    const answers = await game.page.evaluate((city) => answersWithCut(city, player.outage), city);
    assert.deepEqual(toReads(answers), reads);

    const shown = await game.pictureIn(city);
    for (const { picture } of reads.filter(({ ms }) => ms >= 0 && ms < CUT_MS)) {
      assert.equal(shown, picture, `${city} shows ${shown} instead of ${picture}`);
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

// Expected: the simulator's history. The game also claims that refusing is never stale, and that
// answering never fails.
for (const city of CITIES) {
  test(`pictures and counts match the simulator when ${city} is cut off`, async (t) => {
    const game = await Game.open(t, "#cable", { screen: DARK_PHONE });
    await game.activate(`cut-${city}`);
    await game.activate("next");
    await game.assertSays("cannot reach Paris");
    assert.equal(await game.pictureIn(city), "wait");
    assert.equal(await game.count(".city[data-picture=dog]"), CITIES.length);

    const answering = await choosePolicy(game, city, "answer");
    assert.ok(answering.cat > 0);
    assert.equal(answering.none, 0);
    await game.assertSays("Now try the other.");

    const refusing = await choosePolicy(game, city, "refuse");
    assert.equal(refusing.cat, 0);
    assert.ok(refusing.none > 0);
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
      `Answer: ${answering.cat} old, none refused. Eventually consistent ` +
        `Refuse: none old, ${refusing.none} refused. Strongly consistent`,
    );
    game.assertQuiet();
  });
}

test("refusing removes the cat as soon as its animation starts", async (t) => {
  const game = await Game.open(t, "#cable", { endlessMotion: true });
  for (const id of ["cut-NRT", "next", "skip", "answer", "skip"]) await game.activate(id);
  assert.equal(await game.pictureIn("NRT"), "cat");

  await game.activate("refuse");
  await game.assertShows("#skip", "Skip");
  assert.equal(await game.count(CATS), 0);
  assert.equal(await game.count(".angry.answer"), 0);
  await game.assertShows("#counts", " 0 old");
});

/** In the page: the cities that each cable touches, from its start to its end. */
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
    const touched = new Set();
    for (let length = 0; length < cable.getTotalLength(); length += 2) {
      const city = cityAt(cable.getPointAtLength(length));
      if (city) touched.add(city.id);
    }
    return [...touched];
  });
}

const SCREENS = [
  DESKTOP,
  DARK_PHONE,
  { ...DARK_PHONE, name: "phone in landscape", width: DARK_PHONE.height, height: DARK_PHONE.width },
  { ...DESKTOP, name: "tablet", width: 768, height: 1024 },
];

// Expected: cities.toml, where each cache asks only Paris. A cable that passes behind a city would
// look like a route through it.
for (const screen of SCREENS) {
  test(`each cable joins Paris and one city on a ${screen.name}`, async (t) => {
    const game = await Game.open(t, "#cable", { screen });
    await game.assertSays("Swipe across a cable");

    const cables = await game.page.evaluate(citiesOnCables);
    const expected = CITIES.map((city) => ["CDG", city]);
    assert.deepEqual(cables.sort(), expected);
  });
}

// Expected: cities.toml has no purges, so the first thing to move is a request from a city.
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
