// Drives the system Chromium, with one browser per test file and a fresh profile per test.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after } from "node:test";

import axe from "axe-core";
import { chromium } from "playwright-core";

import { TIMEOUT_MS, eventually } from "./assert.js";

export const DESKTOP = { name: "desktop", width: 1440, height: 900, colorScheme: "light" };
export const PHONE = { name: "phone", width: 390, height: 844, colorScheme: "light" };
export const DARK_PHONE = { ...PHONE, colorScheme: "dark" };

const browser = await chromium.launch({
  executablePath: findChromium(),
  // Playwright already disables background networking, updates, and sync.
  args: ["--disable-gpu", "--disable-quic"],
  // Keep scrollbars visible so that layout checks account for their width.
  ignoreDefaultArgs: ["--hide-scrollbars"],
});
after(() => browser.close());

function findChromium() {
  const dirs = process.env.PATH.split(delimiter);
  const binary = ["chromium", "chromium-browser", "google-chrome"]
    .flatMap((name) => dirs.map((dir) => join(dir, name)))
    .find(existsSync);
  assert.ok(binary, "these tests need Chromium in PATH");
  return binary;
}

export function collapseSpaces(text) {
  return text.replace(/\s+/g, " ").trim();
}

/** Wraps a Playwright page and records its console output, errors, dialogs, and requests. */
export class Tab {
  messages = [];
  requests = [];

  /**
   * Opens a blank tab that closes when test `t` ends. Passes `options` to Playwright's `newPage`.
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

  /** Forces a full page load, even if `url` only changes the fragment. */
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

  /** Counts visible matches, including the empty elements that Playwright's `:visible` skips. */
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

  /** Presses Tab until element `id` has focus. Fails after `maxPresses`. */
  async tabTo(id, maxPresses) {
    for (let presses = 0; (await this.focusedId()) !== id; presses += 1) {
      assert.ok(presses < maxPresses, `Tab does not reach #${id}`);
      await this.page.keyboard.press("Tab");
    }
  }

  /** Waits for the first match and returns its text with whitespace collapsed. */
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

  /** Fails if axe-core finds a serious or critical problem in what the page shows now. */
  async assertAccessible() {
    if (await this.page.evaluate("typeof axe === 'undefined'"))
      await this.page.evaluate(axe.source);
    const { violations } = await this.page.evaluate("axe.run({ preload: false })");

    const serious = violations.filter(({ impact }) => ["serious", "critical"].includes(impact));
    const problems = serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
    assert.deepEqual(problems, []);
  }

  assertEmptyConsole() {
    assert.deepEqual(this.messages, []);
  }

  assertRequestedOnly(...prefixes) {
    const unexpectedUrls = this.requests.filter(
      (url) => !prefixes.some((prefix) => url.startsWith(prefix)),
    );
    assert.deepEqual(unexpectedUrls, []);
  }
}
