// Mouse, touch, and keyboard drivers with a common interface, so one playthrough tests all three.

/** Enough Tab presses to reach every focusable element in any scene. */
const MAX_TAB_PRESSES = 49;

export class Keyboard {
  constructor(game) {
    this.game = game;
    this.keyboard = game.page.keyboard;
  }

  async choose(id) {
    await this.game.tabTo(id, MAX_TAB_PRESSES);
    await this.keyboard.press("Enter");
  }

  /** Enters the correct curve on the sliders, which are 20 s apart and move in 5% steps. */
  async drawTrueLine() {
    const up = (steps) => Array(steps).fill("ArrowUp");
    for (const keys of [up(7), up(13), ["End"], ["End"], ["End"], ["End"]]) {
      await this.keyboard.press("Tab");
      for (const key of keys) await this.keyboard.press(key);
    }
  }

  /** Sets the TTL to zero. Relies on the game to focus the slider. */
  async slideToZero() {
    await this.keyboard.press("Home");
  }

  /** Cuts the cable with Enter. Relies on the game to focus the cable. */
  async cutSuggestedCable() {
    await this.keyboard.press("Enter");
  }
}

/** Base class for mouse and touch input. Coordinates are in viewport pixels. */
class Pointer {
  constructor(game) {
    this.page = game.page;
  }

  /** @abstract */
  async tap(_point) {}

  /** @abstract */
  async swipe(_points) {}

  /** Taps by coordinates, since a locator click would auto-scroll and mask an off-screen target. */
  async choose(id) {
    await this.tap(await this.#pointOn(id, 0.5));
  }

  /** Draws a straight line from 0% at 0 s to 100% at 60 s. The game fills in the rest. */
  async drawTrueLine() {
    const points = await this.page.evaluate(() => {
      const chart = new Chart();
      return [0, 30, 60].map((time) => ({ x: chart.x(time), y: chart.y(time / 60) }));
    });
    await this.#swipeOnStage(points);
  }

  async slideToZero() {
    await this.swipe([await this.#pointOn("ttl", 0.7), await this.#pointOn("ttl", 0.01)]);
  }

  async cutSuggestedCable() {
    const ends = await this.page.locator("#slash").evaluate((hint) => {
      const points = [0, hint.getTotalLength()].map((length) => hint.getPointAtLength(length));
      return points.map(({ x, y }) => ({ x, y }));
    });
    await this.#swipeOnStage(ends);
  }

  async #pointOn(id, widthFraction) {
    const { x, y, width, height } = await this.page.locator(`#${id}`).boundingBox();
    return { x: x + width * widthFraction, y: y + height / 2 };
  }

  async #swipeOnStage(points) {
    const stage = await this.page.locator("#stage").boundingBox();
    await this.swipe(points.map(({ x, y }) => ({ x, y: stage.y + y })));
  }
}

export class Mouse extends Pointer {
  async tap({ x, y }) {
    await this.page.mouse.click(x, y);
  }

  async swipe([start, ...rest]) {
    const { mouse } = this.page;
    await mouse.move(start.x, start.y);
    await mouse.down();
    for (const { x, y } of rest) await mouse.move(x, y);
    await mouse.up();
  }
}

export class Finger extends Pointer {
  async tap({ x, y }) {
    await this.page.touchscreen.tap(x, y);
  }

  /** Swipes through the DevTools protocol, since Playwright's touchscreen only supports taps. */
  async swipe([start, ...rest]) {
    const session = await this.page.context().newCDPSession(this.page);
    const touch = (type, ...touchPoints) =>
      session.send("Input.dispatchTouchEvent", { type, touchPoints });

    await touch("touchStart", start);
    for (const point of rest) await touch("touchMove", point);
    // Pause before lifting to avoid a fling, which would swallow the next tap.
    await this.page.waitForTimeout(200);
    await touch("touchEnd");
  }
}
