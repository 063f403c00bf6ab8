// A lesson's hands-on task: the student adjusts settings until every threshold passes.

import { h } from "../common/dom.js";
import { controlElement } from "./controls.js";
import { lessonChart, lessonPart, paragraphs, withUnbrokenUnits } from "./lesson_parts.js";

const THRESHOLD_STATUS_LABELS = { pass: "✓ pass", fail: "✗ fail", inconclusive: "? inconclusive" };

export class LessonTask {
  /** Cached simulation outcomes, keyed by the JSON-encoded choices. */
  outcomes = new Map();
  isRunning = false;

  /** Starts simulating the initial settings. Calls `onSolved(outcome)` when all thresholds pass. */
  constructor(lesson, engine, { onSolved }) {
    this.lesson = lesson;
    this.engine = engine;
    this.onSolved = onSolved;
    /** The selected label for each control. */
    this.choices = lesson.controls.map((control) => control.start);
    this.start = JSON.stringify(this.choices);

    this.status = h("p", { id: "task-status", role: "status" });
    this.thresholds = h("ul", { id: "task-thresholds" });
    this.evidence = h("div");
    this.results = h("div", { id: "task-results" }, this.status, this.thresholds, this.evidence);

    const controls = lesson.controls.map((control, index) => this.control(control, index));
    const hint = h("details", {}, h("summary", {}, "Hint"), paragraphs(lesson.hint));
    const setup = h("div", {}, h("h2", {}, "Your turn"), paragraphs(lesson.task), controls, hint);
    this.element = lessonPart("task", setup, this.results);

    /** Resolves to the outcome for the initial settings, or undefined if that run fails. */
    this.startOutcome = this.update().then(() => this.outcomes.get(this.start));
  }

  control({ label, choices, start }, index) {
    const options = choices.map((choice) => ({ ...choice, is_selected: choice.label === start }));
    return controlElement({ label, kind: "radio", choices: options }, (choice) => {
      this.choices[index] = choice;
      this.update();
    });
  }

  /** Shows the outcome for the current choices. Clicks during a run coalesce into one rerun. */
  async update() {
    if (this.isRunning) return;
    this.isRunning = true;

    let outcome;
    let cacheKey;
    while (cacheKey !== JSON.stringify(this.choices)) {
      cacheKey = JSON.stringify(this.choices);
      outcome = this.outcomes.get(cacheKey) ?? (await this.simulate([...this.choices]));
    }
    this.isRunning = false;

    // Leaving the lesson canceled the request.
    if (!outcome) return;
    this.show(outcome, cacheKey === this.start);
  }

  async simulate(choices) {
    this.results.dataset.state = "running";
    this.status.textContent = "Simulating…";

    const outcome = await this.engine.ask({ request: "try", lesson: this.lesson.name, choices });
    if (outcome && !outcome.failure) this.outcomes.set(JSON.stringify(choices), outcome);
    return outcome;
  }

  show(outcome, isInitial) {
    if (outcome.failure) {
      this.results.dataset.state = "failed";
      this.status.textContent = outcome.failure;
      return;
    }

    this.results.dataset.state = outcome.is_solved ? "solved" : "open";
    this.status.textContent = taskStatus(outcome, isInitial);
    this.thresholds.replaceChildren(...outcome.thresholds.map(thresholdItem));

    // Skip the chart for the initial settings, since the "Why" section already shows it.
    const chart = lessonChart(isInitial ? null : outcome.chart);
    const verdict = outcome.verdict.map((sentence) => h("p", { class: "fine" }, sentence));
    const summary = h("summary", {}, "What ", h("code", {}, "edgelag run"), " says");
    this.evidence.replaceChildren(...chart, h("details", {}, summary, verdict));

    if (outcome.is_solved) this.onSolved(outcome);
  }
}

function taskStatus(outcome, isInitial) {
  if (outcome.is_solved) return "Task solved ✓";
  return isInitial ? "With the original settings" : "Not solved yet";
}

function thresholdItem({ label, value, limit, status, interval }) {
  const intervalText = interval && `The 95% CI is ${interval}. `;
  return h(
    "li",
    { "data-status": status },
    h("span", { class: "what" }, label),
    h("b", { class: "value" }, value),
    h("span", { class: "fine" }, withUnbrokenUnits(`${intervalText}Threshold: ${limit}`)),
    h("span", { class: "status" }, THRESHOLD_STATUS_LABELS[status]),
  );
}
