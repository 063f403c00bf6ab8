// The playground, backed by the program that serves it.

import { DESKTOP, Tab } from "../support/browser.js";
import { Folder } from "../support/edgelag.js";

/** Matches once all trials have run. */
export const FINISHED = "html[data-state=finished]";

export class Playground extends Tab {
  /** Waits for the first run: of `mine.toml` if there are `files`, or else of the first starter. */
  static async open(t, { screen = DESKTOP, files } = {}) {
    const playground = await Playground.blank(t, screen);
    playground.folder = new Folder(files);
    playground.server = await playground.folder.serve(t, files ? "mine.toml" : "--only-playground");
    await playground.load(playground.server);
    return playground;
  }

  async load(url) {
    await super.load(url);
    await this.waitForRun();
  }

  async waitForRun() {
    await this.first(FINISHED).waitFor();
  }

  /** Moves the first slider up one step with the keyboard, and waits for the result. */
  async slide() {
    await this.first("[type=range]").press("ArrowRight");
    await this.waitForRun();
  }

  /** Follows a link to a scenario, and waits for the result. */
  async goTo(name) {
    await this.page.evaluate((name) => {
      delete document.documentElement.dataset.state;
      location.hash = name;
    }, name);
    await this.waitForRun();
  }

  assertQuiet() {
    this.assertEmptyConsole();
    this.assertRequestedOnly(this.server, "data:", "blob:");
  }
}
