// Page object for the "Catch the old value" game. `evaluate` callbacks use the game's globals.
//
// Assertions wait a fixed number of frames instead of polling. Tests always disable or skip
// animations, and polling would mask one that plays anyway.

import { assertIncludes } from "../support/assert.js";
import { DESKTOP, Tab, collapseSpaces } from "../support/browser.js";
import { TempDir } from "../support/edgelag.js";

/** The TTL at each slider stop, in seconds. */
export const SLIDER_TTLS = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

const dir = new TempDir();
await dir.run("play -o catch.html");
const FILE_URL = dir.url("catch.html");

/** Freezes animation time by giving every frame a timestamp of 0. Runs in the page. */
function freezeClock() {
  const request = requestAnimationFrame;
  window.requestAnimationFrame = (callback) => request(() => callback(0));
}

export class Game extends Tab {
  /**
   * Opens the standalone game file, appending `suffix` to its URL. Emulates reduced motion unless
   * `endlessMotion` is set, in which case animations stall until they are skipped.
   */
  static async open(t, suffix, { screen = DESKTOP, endlessMotion = false, hasTouch = false } = {}) {
    const reducedMotion = endlessMotion ? "no-preference" : "reduce";
    const game = await Game.blank(t, screen, { reducedMotion, hasTouch });
    if (endlessMotion) await game.page.addInitScript(freezeClock);
    await game.restart(suffix);
    return game;
  }

  async restart(suffix) {
    await this.load(FILE_URL + suffix);
    await this.settle();
  }

  /** Reopens the game from a server, which adds the engine and playground. Returns the base URL. */
  async serve(t, suffix) {
    const server = await dir.serve(t);
    await this.page.goto(server + suffix);
    return server;
  }

  /** Waits three frames, long enough for a scene with no animation to finish rendering. */
  async settle() {
    await this.page.evaluate(async () => {
      for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
    });
  }

  /** Dispatches a click directly, so it works even if the element is obscured. */
  async activate(id) {
    await this.first(`#${id}`).dispatchEvent("click");
    await this.settle();
  }

  async setTtl(seconds) {
    await this.first("#ttl").fill(String(SLIDER_TTLS.indexOf(seconds)));
    await this.settle();
  }

  /** Lets the scene settle, then returns the first match's text, or "" if it is hidden. */
  async text(selector) {
    await this.settle();
    // Query and read atomically, because animations replace elements on every frame.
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

  async assertShows(selector, expected) {
    assertIncludes(await this.text(selector), expected);
  }

  /** Asserts that the two-line header contains `expected`. */
  async assertSays(expected) {
    await this.assertShows("header", expected);
  }

  assertQuiet() {
    this.assertEmptyConsole();
    this.assertRequestedOnly(FILE_URL, "data:");
  }
}

/** Converts the game's cache responses to the read format used by engine.js. */
export function toReads(responses) {
  return responses.map(({ time, picture }) => ({ ms: Math.round(time * 1000), picture }));
}
