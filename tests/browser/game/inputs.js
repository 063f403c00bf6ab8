// The same moves with a mouse, a finger or a keyboard.

/** No scene has this many focusable elements. */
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

  /** The sliders are 20 seconds apart and move in steps of 5%. */
  async drawTrueLine() {
    const up = (steps) => Array(steps).fill("ArrowUp");
    for (const keys of [up(7), up(13), ["End"], ["End"], ["End"], ["End"]]) {
      await this.keyboard.press("Tab");
      for (const key of keys) await this.keyboard.press(key);
    }
  }

  /** The game must have focused the slider. */
  async slideToZero() {
    await this.keyboard.press("Home");
  }

  /** The game must have focused the cable. */
  async cutSuggestedCable() {
    await this.keyboard.press("Enter");
  }
}

/** Points are in viewport pixels. */
class Pointer {
  constructor(game) {
    this.page = game.page;
  }

  /** @abstract */
  async tap(_point) {}

  /** @abstract */
  async swipe(_points) {}

  /** Taps by position: a locator's click would scroll to an element that is out of reach. */
  async choose(id) {
    await this.tap(await this.#pointOn(id, 0.5));
  }

  /** Draws a straight line from nobody now to everybody after a minute. The game extends it. */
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

  /** Playwright's touchscreen can only tap, so this uses the DevTools protocol. */
  async swipe([start, ...rest]) {
    const session = await this.page.context().newCDPSession(this.page);
    const touch = (type, ...touchPoints) =>
      session.send("Input.dispatchTouchEvent", { type, touchPoints });

    await touch("touchStart", start);
    for (const point of rest) await touch("touchMove", point);
    // Lifting a moving finger starts a fling, and the next tap would only stop that.
    await this.page.waitForTimeout(200);
    await touch("touchEnd");
  }
}
