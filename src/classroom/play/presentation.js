// A lesson for a projector: large type, one step at a time. Each step shows some parts of the page; the style sheet
// hides the others.

const STEPS = ["story", "question", "result", "finding", "world", "task", "summary"];
/** The first step that shows the results. */
const RESULT = STEPS.indexOf("result");
/** Marks a presentation in the address: `#05-what-a-ttl-costs&present=3`. */
const PRESENT = "&present";

class Presentation {
  /** Calls `onStep()` after each step and at the end. */
  constructor({ lessons, panels, onStep }) {
    Object.assign(this, { lessons, panels, onStep, at: null });
    byId("present").addEventListener("click", () => this.go(0));
    byId("leave").addEventListener("click", () => this.leave());
    byId("back").addEventListener("click", () => this.go(this.at - 1));
    byId("forward").addEventListener("click", () => this.go(this.at + 1));
    addEventListener("keydown", (event) => this.key(event));
  }

  get isOn() {
    return this.at !== null;
  }

  /** The part of the address that names the present step. */
  get address() {
    return this.isOn ? `${PRESENT}=${this.at + 1}` : "";
  }

  /** Shows the step that an address names. */
  follow(address) {
    const [, step] = address.split(PRESENT);
    if (step !== undefined && this.lessons.entry) this.go((Number(step.slice(1)) || 1) - 1);
    else if (this.isOn) this.leave();
  }

  /** Shows a step. */
  go(step) {
    this.at = Math.min(Math.max(step, 0), STEPS.length - 1);
    if (this.at >= RESULT) this.lessons.reveal();
    this.draw();
  }

  /** The class has predicted, or does not want to. */
  revealed() {
    if (this.isOn && this.at < RESULT) this.go(RESULT);
  }

  leave() {
    this.at = null;
    this.draw();
  }

  draw() {
    const root = document.documentElement;
    root.classList.toggle("presenting", this.isOn);
    root.dataset.step = STEPS[this.at] ?? "";
    this.lessons.setPresented(this.isOn);
    byId("steps").hidden = !this.isOn;
    byId("position").textContent = `${this.at + 1} / ${STEPS.length}`;
    byId("app").scrollTo(0, 0);
    // Arrow keys must not reach a slider that is no longer visible.
    document.activeElement?.blur();
    if (STEPS[this.at] === "world") this.showWorld();
    document.dispatchEvent(new Event("textsize"));
    this.onStep();
  }

  /** The space bar plays. */
  showWorld() {
    this.panels.choose("world");
    byId("world").querySelector(".play")?.focus();
  }

  /** Presenters send PageUp and PageDown. In fields, arrow keys keep their meaning. */
  key(event) {
    if (!this.isOn || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey)
      return;
    const isField = event.target.matches("input, select, textarea");
    const steps = { PageDown: 1, PageUp: -1, ...(isField ? {} : { ArrowRight: 1, ArrowLeft: -1 }) };
    if (event.key === "Escape") this.leave();
    else if (steps[event.key]) this.go(this.at + steps[event.key]);
    else return;
    event.preventDefault();
  }
}
