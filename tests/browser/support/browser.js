// The system's Chromium. Each test file starts one browser, and each test gets a fresh profile.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after } from "node:test";

import { chromium } from "playwright-core";

import { TIMEOUT_MS, eventually } from "./assert.js";

export const DESKTOP = { name: "desktop", width: 1440, height: 900, colorScheme: "light" };
export const PHONE = { name: "phone", width: 390, height: 844, colorScheme: "light" };
export const DARK_PHONE = { ...PHONE, colorScheme: "dark" };

const browser = await chromium.launch({
  executablePath: findChromium(),
  // Playwright already turns off background networking, updates and sync.
  args: ["--disable-gpu", "--disable-quic"],
  // Layouts must leave room for scrollbars.
  ignoreDefaultArgs: ["--hide-scrollbars"],
});
after(() => browser.close());

function findChromium() {
  const folders = process.env.PATH.split(delimiter);
  const program = ["chromium", "chromium-browser", "google-chrome"]
    .flatMap((name) => folders.map((folder) => join(folder, name)))
    .find(existsSync);
  assert.ok(program, "these tests need Chromium in PATH");
  return program;
}

export function collapseSpaces(text) {
  return text.replace(/\s+/g, " ").trim();
}

/** A Playwright page, with everything that it has logged and requested. */
export class Tab {
  messages = [];
  requests = [];

  /**
   * Opens a blank tab until the test `t` ends. `options` go to Playwright's `newPage`.
   * @template T
   * @this {new (page: any) => T}
   */
  static async blank(t, { width, height, colorScheme }, options = {}) {
    const viewport = { width, height };
    const isMobile = width < 600;
    const page = await browser.newPage({ viewport, colorScheme, isMobile, ...options });
    t.after(() => page.close());
    return new this(page);
  }

  constructor(page) {
    this.page = page;
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on("console", (message) => this.messages.push(message.text()));
    page.on("pageerror", (error) => this.messages.push(String(error)));
    page.on("dialog", async (dialog) => {
      this.messages.push(`${dialog.type()}: ${dialog.message()}`);
      await dialog.dismiss();
    });
    page.on("request", (request) => this.requests.push(request.url()));
  }

  /** Loads a page from scratch, even if only the fragment differs from the current URL. */
  async load(url) {
    if (this.page.url() !== "about:blank") await this.page.goto("about:blank");
    await this.page.goto(url);
  }

  first(selector) {
    return this.page.locator(selector).first();
  }

  count(selector) {
    return this.page.locator(selector).count();
  }

  /** Unlike Playwright's `:visible`, this includes elements that are displayed but empty. */
  countVisible(selector) {
    return this.page.evaluate((selector) => {
      const elements = [...document.querySelectorAll(selector)];
      return elements.filter((element) => element.checkVisibility()).length;
    }, selector);
  }

  async sees(selector) {
    return (await this.countVisible(selector)) > 0;
  }

  focusedId() {
    return this.page.evaluate(() => document.activeElement.id);
  }

  /** Presses Tab until an element has the focus. */
  async tabTo(id, maxPresses) {
    for (let presses = 0; (await this.focusedId()) !== id; presses += 1) {
      assert.ok(presses < maxPresses, `Tab does not reach #${id}`);
      await this.page.keyboard.press("Tab");
    }
  }

  /** Waits for the first match, and returns its text. */
  async text(selector) {
    return collapseSpaces(await this.first(selector).innerText());
  }

  async waitForText(selector, expected) {
    await eventually(async () => assert.equal(await this.text(selector), expected));
  }

  async assertNoSidewaysScrolling(selector) {
    const overflow = await this.first(selector).evaluate(
      (element) => element.scrollWidth - element.clientWidth,
    );
    assert.ok(overflow <= 0, `${selector} scrolls sideways by ${overflow} px`);
  }

  assertEmptyConsole() {
    assert.deepEqual(this.messages, []);
  }

  assertRequestedOnly(...prefixes) {
    const others = this.requests.filter((url) => !prefixes.some((start) => url.startsWith(start)));
    assert.deepEqual(others, []);
  }
}
