// The playground, backed by the program that serves it.

import { readFileSync } from "node:fs";

import { DESKTOP, Tab } from "../support/browser.js";
import { Folder } from "../support/edgelag.js";

/** Matches once all trials have run. */
export const FINISHED = "html[data-state=finished]";

export class Playground extends Tab {
  folder;
  server;

  /** Waits for the first run: of `mine.toml` if there are `files`, or else of a new system. */
  static async open(t, { screen = DESKTOP, files = undefined } = {}) {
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

  control(label) {
    return this.first(`#controls [data-label="${label}"]`);
  }

  /** Clicks a choice or enters text, and waits for the result. */
  async choose(label, choice) {
    const control = this.control(label);
    if (await control.locator("select").count()) {
      await control.selectOption(choice);
    } else if (await control.getByRole("textbox").count()) {
      await control.fill(choice);
      await this.page.keyboard.press("Enter");
    } else {
      await control.locator(`[value="${choice}"]`).click();
    }
    await this.waitForRun();
  }

  async solve(button) {
    await this.control(button).click();
    await this.waitForRun();
  }

  tile(name) {
    return this.text(`#tiles li:has-text('${name}')`);
  }

  async clickOnMap(location) {
    await this.first(`#map [data-location="${location}"]:visible`).click();
    await this.waitForRun();
  }

  async clickOnLabel(location) {
    await this.first(`#map text:text-is("${location}"):visible`).click();
    await this.waitForRun();
  }

  /** The text of the file that a button downloads. */
  async download(button) {
    const [download] = await Promise.all([
      this.page.waitForEvent("download"),
      this.first(button).click(),
    ]);
    return readFileSync(await download.path(), "utf8");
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
