// Page object for the playground, backed by an `edgelag play` server.

import { readFileSync } from "node:fs";

import { DESKTOP, Tab } from "../support/browser.js";
import { TempDir } from "../support/edgelag.js";

/** Selector that matches once all trials have finished. */
export const FINISHED = "html[data-state=finished]";

export class Playground extends Tab {
  dir;
  server;

  /** Opens `mine.toml` from `files`, or a new system by default, and waits for the first run. */
  static async open(t, { screen = DESKTOP, files = undefined } = {}) {
    const playground = await Playground.blank(t, screen);
    playground.dir = new TempDir(files);
    playground.server = await playground.dir.serve(t, files ? "mine.toml" : "--only-playground");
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

  /** Sets the control named `label` to `choice` and waits for the run to finish. */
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

  /** Clicks `button` and returns the downloaded file's contents. */
  async download(button) {
    const [download] = await Promise.all([
      this.page.waitForEvent("download"),
      this.first(button).click(),
    ]);
    return readFileSync(await download.path(), "utf8");
  }

  /** Navigates to a scenario by URL fragment and waits for the run to finish. */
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
