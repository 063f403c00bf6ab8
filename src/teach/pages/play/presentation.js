// Turns a lesson into a slide show for a projector, with large text and one section per slide.

import { byId, dropFocus } from "../common/dom.js";

/** Index of the step that reveals the answer, after the story (0) and the question (1). */
const RESULT_STEP = 2;
/** URL hash parameter that enables presentation mode, as in `#01-what-a-ttl-costs&present=3`. */
export const PRESENT = "&present";

/** Presentation remotes send Page Up and Page Down. */
const PAGE_KEYS = { PageDown: 1, PageUp: -1 };
const ARROW_KEYS = { ArrowRight: 1, ArrowLeft: -1 };

export class Presentation {
  /** Index of the visible lesson section, or null when not presenting. */
  step = null;

  /** Wires up navigation. Calls `onStep()` on every step change and on exit. */
  constructor(lessons, { onStep }) {
    this.lessons = lessons;
    this.onStep = onStep;

    byId("present").addEventListener("click", () => this.go(0));
    byId("leave").addEventListener("click", () => this.leave());
    byId("back").addEventListener("click", () => this.go(this.step - 1));
    byId("forward").addEventListener("click", () => this.go(this.step + 1));
    addEventListener("keydown", (event) => this.key(event));
  }

  get isOn() {
    return this.step !== null;
  }

  /** The URL hash suffix for the current step. Empty when not presenting. */
  get address() {
    return this.isOn ? `${PRESENT}=${this.step + 1}` : "";
  }

  /** Jumps to the step in `hash`, or exits the presentation if there isn't one. */
  follow(hash) {
    const [, suffix] = hash.split(PRESENT);
    if (suffix !== undefined && this.lessons.lesson) {
      const number = Number(suffix.slice("=".length)) || 1;
      this.go(number - 1);
    } else if (this.isOn) {
      this.leave();
    }
  }

  go(step) {
    this.step = Math.min(Math.max(Math.trunc(step), 0), this.lessons.parts.length - 1);
    if (this.step >= RESULT_STEP) this.lessons.reveal();
    this.draw();
  }

  /** Advances to the answer once the audience's prediction is submitted. */
  revealed() {
    if (this.isOn && this.step < RESULT_STEP) this.go(RESULT_STEP);
  }

  leave() {
    this.step = null;
    this.draw();
  }

  draw() {
    const name = this.lessons.parts[this.step] ?? "";
    const root = document.documentElement;
    root.classList.toggle("presenting", this.isOn);
    root.dataset.step = name;

    const { host } = this.lessons;
    for (const part of host.children) part.classList.toggle("present", part.dataset.part === name);
    host.scrollTo(0, 0);
    byId("steps").hidden = !this.isOn;
    byId("position").textContent = `${this.step + 1} / ${this.lessons.parts.length}`;

    // Drop focus so that a now-hidden control doesn't capture the arrow keys.
    dropFocus();
    // Let the space bar start playback.
    if (name === "world") host.querySelector(".play")?.focus();

    document.dispatchEvent(new Event("textsize"));
    this.onStep();
  }

  key(event) {
    const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
    if (!this.isOn || event.defaultPrevented || hasModifier) return;

    if (event.key === "Escape") {
      event.preventDefault();
      this.leave();
      return;
    }

    // Don't steal arrow keys from form fields.
    const isField = event.target.matches("input, select, textarea");
    const direction = PAGE_KEYS[event.key] ?? (isField ? undefined : ARROW_KEYS[event.key]);
    if (direction) {
      event.preventDefault();
      this.go(this.step + direction);
    }
  }
}
