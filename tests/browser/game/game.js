// "Catch the old value" in a browser. Functions passed to `evaluate` use the game's globals.
//
// These tests count frames instead of retrying. Motion is either reduced or skipped, and retrying
// would hide an animation that plays anyway.

import { assertIncludes } from "../support/assert.js";
import { DESKTOP, Tab, collapseSpaces } from "../support/browser.js";
import { Folder } from "../support/edgelag.js";

/** The positions of the TTL slider, in seconds. */
export const SLIDER_TTLS = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

const folder = new Folder();
await folder.run("play -o catch.html");
const FILE_URL = folder.url("catch.html");

/** In the page: frames keep coming, but no time passes between them. */
function stopTheClock() {
  const request = requestAnimationFrame;
  window.requestAnimationFrame = (frame) => request(() => frame(0));
}

export class Game extends Tab {
  /**
   * Opens the game as a file, with `suffix` after its URL. With `endlessMotion`, animations start
   * but only end when skipped. Otherwise the user prefers reduced motion.
   */
  static async open(t, suffix, { screen = DESKTOP, endlessMotion = false, hasTouch = false } = {}) {
    const reducedMotion = endlessMotion ? "no-preference" : "reduce";
    const game = await Game.blank(t, screen, { reducedMotion, hasTouch });
    if (endlessMotion) await game.page.addInitScript(stopTheClock);
    await game.restart(suffix);
    return game;
  }

  async restart(suffix) {
    await this.load(FILE_URL + suffix);
    await this.settle();
  }

  /** Switches to a served game, which has an engine and a playground. Returns the server's URL. */
  async serve(t, suffix) {
    const server = await folder.serve(t);
    await this.page.goto(server + suffix);
    return server;
  }

  /** Without motion, a scene is complete after three frames. */
  async settle() {
    await this.page.evaluate(async () => {
      for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
    });
  }

  /** Clicks an element, even if another one covers its center. */
  async activate(id) {
    await this.first(`#${id}`).dispatchEvent("click");
    await this.settle();
  }

  async setTtl(seconds) {
    await this.first("#ttl").fill(String(SLIDER_TTLS.indexOf(seconds)));
    await this.settle();
  }

  /** The text of the first match once the scene has settled, or "" if it is hidden. */
  async text(selector) {
    await this.settle();
    // Animations replace elements on every frame, so find and read the element in one step.
    const text = await this.page.evaluate((selector) => {
      const element = document.querySelector(selector);
      return element.checkVisibility({ visibilityProperty: true }) ? element.innerText : "";
    }, selector);
    return collapseSpaces(text);
  }

  async pictureIn(city) {
    const glyph = await this.first(`#${city} .face use`).getAttribute("href");
    return glyph.replace("#glyph-", "");
  }

  async assertShows(selector, words) {
    assertIncludes(await this.text(selector), words);
  }

  /** The two lines at the top contain these words. */
  async assertSays(words) {
    await this.assertShows("header", words);
  }

  assertQuiet() {
    this.assertEmptyConsole();
    this.assertRequestedOnly(FILE_URL, "data:");
  }
}

/** Converts responses from the game's cache to the reads that engine.js returns. */
export function toReads(answers) {
  return answers.map(({ time, picture }) => ({ ms: Math.round(time * 1000), picture }));
}
