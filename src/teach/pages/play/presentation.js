// A lesson for a projector: large type, and one of its parts at a time.

import { byId, dropFocus } from "../common/dom.js";

/** The first step that shows the answer. It follows the story and the question. */
const RESULT_STEP = 2;
/** Marks a presentation in the address: `#05-what-a-ttl-costs&present=3`. */
export const PRESENT = "&present";

/** Presenters send these keys. */
const PAGE_KEYS = { PageDown: 1, PageUp: -1 };
const ARROW_KEYS = { ArrowRight: 1, ArrowLeft: -1 };

export class Presentation {
  /** The position among the parts of the lesson; null outside a presentation. */
  step = null;

  /** Calls `onStep()` after each step and at the end. */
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

  /** The part of the address that names the present step. */
  get address() {
    return this.isOn ? `${PRESENT}=${this.step + 1}` : "";
  }

  /** Shows the step that an address names, or ends the presentation if it names none. */
  follow(address) {
    const [, suffix] = address.split(PRESENT);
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

  /** The class has predicted, so the answer follows. */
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

    // Arrow keys must not reach a control that is no longer visible.
    dropFocus();
    // The space bar plays.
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

    // In fields, arrow keys keep their meaning.
    const isField = event.target.matches("input, select, textarea");
    const direction = PAGE_KEYS[event.key] ?? (isField ? undefined : ARROW_KEYS[event.key]);
    if (direction) {
      event.preventDefault();
      this.go(this.step + direction);
    }
  }
}
