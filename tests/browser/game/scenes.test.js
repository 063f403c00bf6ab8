// Plays the game end to end with each input device. Expected values come from the game's script
// and from the trial verified by truth.test.js and cut.test.js.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DARK_PHONE, DESKTOP } from "../support/browser.js";
import { Game } from "./game.js";
import { Finger, Keyboard, Mouse } from "./inputs.js";

/** Leaves a margin below 100: the true curve starts at 1/61, and the sliders move in 5% steps. */
const GOOD_SCORE = 95;

/** Entries with `skip` run on a frozen clock, which proves that every animation is skippable. */
const PLAYTHROUGHS = [
  {
    name: "plays by mouse, skipping with the button",
    screen: DESKTOP,
    Input: Mouse,
    skip: (input) => input.choose("skip"),
  },
  {
    name: "plays by touch, skipping with a tap",
    screen: DARK_PHONE,
    Input: Finger,
    // In map scenes the tap lands on a city, which must ignore it.
    skip: (input) => input.choose("LOS"),
  },
  {
    name: "plays by keyboard, skipping with Escape",
    screen: DESKTOP,
    Input: Keyboard,
    skip: (input) => input.keyboard.press("Escape"),
  },
  { name: "plays without animation under reduced motion", screen: DARK_PHONE, Input: Keyboard },
];

class Playthrough {
  constructor(game, input, skip) {
    this.game = game;
    this.input = input;
    this.skip = skip;
  }

  async guessAndTune() {
    const { game, input } = this;
    await this.step("next", "What does Tokyo see?");
    await this.step("NRT", "Tokyo still sees the cat!");
    assert.equal(await game.pictureIn("NRT"), "cat");

    await this.step("next", "Draw how many");
    await input.drawTrueLine();
    await this.animatedStep("next", "a steady rise for one minute!");
    const score = parseInt(await game.text("#say"));
    assert.ok(score >= GOOD_SCORE, `${score} points`);

    await this.step("next", "Tap any cat.");
    await this.animatedStep("NRT", "Why Tokyo? The copies have different ages.");
    assert.equal(await game.count(".story li"), 3);

    await this.step("next", "1 reader in 61 waits");
    await input.slideToZero();
    await game.assertSays("Everybody waits");
  }

  async cutAndRepair() {
    const { game, input } = this;
    await this.step("next", "Swipe across a cable");
    await input.cutSuggestedCable();
    await game.assertSays("Tokyo is cut off!");
    await this.animatedStep("next", "Tokyo cannot reach Paris.");
    await this.animatedStep("answer", "Now try the other.");
    assert.equal(await game.pictureIn("NRT"), "cat");
    await this.animatedStep("refuse", "CAP");
    assert.equal(await game.pictureIn("NRT"), "none");

    await this.step("next", "The cable works again.");
    await this.animatedStep("again", "everyone sees the dog");
    assert.equal(await game.count(".city:not([data-picture=dog]), .flying"), 0);
  }

  async finishAndShare() {
    const { game } = this;
    await this.step("next", "You caught the old value.");
    await this.step("send", "You caught the old value.");

    // The shared link opens on the first scene and includes the sender's drawing.
    await game.load(await game.first("#link").inputValue());
    await game.assertSays("Your friend drew a curve.");
    const score = await game.page.evaluate(() => scoreDrawing(player.friend));
    assert.ok(score >= GOOD_SCORE, `${score} points`);
  }

  async step(id, expected) {
    await this.input.choose(id);
    await this.assertArrived(expected);
  }

  async animatedStep(id, expected) {
    await this.input.choose(id);
    if (this.skip) {
      await this.game.assertShows("#skip", "Skip");
      const header = await this.game.text("header");
      assert.ok(!header.includes(expected), `"${expected}" appears before the animation ends`);
      await this.skip(this.input);
    }
    await this.assertArrived(expected);
  }

  /** Asserts that the header shows `expected`, no animation is running, and nothing overflows. */
  async assertArrived(expected) {
    const { game } = this;
    await game.assertSays(expected);
    assert.equal(await game.text("#skip"), "");

    const size = await game.page.evaluate(() => {
      const { scrollWidth, scrollHeight } = document.documentElement;
      return { width: scrollWidth, height: scrollHeight };
    });
    assert.deepEqual(size, game.page.viewportSize());
  }
}

for (const { name, screen, Input, skip } of PLAYTHROUGHS) {
  test(name, async (t) => {
    const options = { screen, endlessMotion: Boolean(skip), hasTouch: Input === Finger };
    const game = await Game.open(t, "", options);
    const playthrough = new Playthrough(game, new Input(game), skip);
    await playthrough.guessAndTune();
    await playthrough.cutAndRepair();
    await playthrough.finishAndShare();
    game.assertQuiet();
  });
}

test("each scene has a URL", async (t) => {
  const game = await Game.open(t, "#constructor/damaged");
  await game.assertSays("This is your picture");

  const scenes = {
    ask: "What does Tokyo see?",
    draw: "Draw how many",
    class: "your class",
    rain: "A steady rise for one minute!",
    keep: "60 seconds",
    why: "Tap any cat.",
    cable: "Swipe",
    heal: "Tokyo must ask.",
    end: "You caught",
  };
  for (const [scene, expected] of Object.entries(scenes)) {
    await game.restart(`#${scene}`);
    await game.assertSays(expected);
    // The standalone file has no playground to link to.
    assert.equal(await game.count("#more a"), 0);
  }
  game.assertQuiet();
});

for (const screen of [DESKTOP, DARK_PHONE]) {
  test(`the slider shows its label and a goal on a ${screen.name}`, async (t) => {
    const game = await Game.open(t, "#keep", { screen });
    await game.setTtl(45);
    await game.assertShows("label[for=ttl]", "Cities remember for 45 seconds");
    await game.assertShows("#goals", "Goal: ");
  });
}
