// The task of a lesson: a row of buttons for each setting, and the thresholds that follow them.

import { h } from "../common/dom.js";
import { controlElement } from "./controls.js";
import { lessonChart, lessonPart, paragraphs, withUnbrokenUnits } from "./lesson_parts.js";

const THRESHOLD_STATUS_WORDS = { pass: "✓ pass", fail: "✗ fail", inconclusive: "? inconclusive" };

export class LessonTask {
  /** The outcomes so far, by their choices as JSON. */
  outcomes = new Map();
  isRunning = false;

  /** Runs the settings of the story at once. Calls `onSolved(outcome)` when all thresholds pass. */
  constructor(lesson, engine, { onSolved }) {
    this.lesson = lesson;
    this.engine = engine;
    this.onSolved = onSolved;
    /** The label of the chosen button of each control. */
    this.choices = lesson.controls.map((control) => control.start);
    this.start = JSON.stringify(this.choices);

    this.status = h("p", { id: "task-status", role: "status" });
    this.thresholds = h("ul", { id: "task-thresholds" });
    this.evidence = h("div");
    this.results = h("div", { id: "task-results" }, this.status, this.thresholds, this.evidence);

    const controls = lesson.controls.map((control, position) => this.control(control, position));
    const hint = h("details", {}, h("summary", {}, "Hint"), paragraphs(lesson.hint));
    const setup = h("div", {}, h("h2", {}, "Your turn"), paragraphs(lesson.task), controls, hint);
    this.element = lessonPart("task", setup, this.results);

    /** Resolves to the outcome of the story's settings; to undefined if their run fails. */
    this.startOutcome = this.update().then(() => this.outcomes.get(this.start));
  }

  control({ label, choices, start }, position) {
    const marked = choices.map((choice) => ({ ...choice, is_selected: choice.label === start }));
    return controlElement({ label, kind: "radio", choices: marked }, (choice) => {
      this.choices[position] = choice;
      this.update();
    });
  }

  /** Shows the outcome of the present choices. Of several quick clicks, only the last one runs. */
  async update() {
    if (this.isRunning) return;
    this.isRunning = true;

    let outcome;
    let shown;
    while (shown !== JSON.stringify(this.choices)) {
      shown = JSON.stringify(this.choices);
      outcome = this.outcomes.get(shown) ?? (await this.simulate([...this.choices]));
    }
    this.isRunning = false;

    // The engine was stopped, because another lesson is open.
    if (!outcome) return;
    this.show(outcome, shown === this.start);
  }

  async simulate(choices) {
    this.results.dataset.state = "running";
    this.status.textContent = "Simulating…";

    const outcome = await this.engine.ask({ request: "try", lesson: this.lesson.name, choices });
    if (outcome && !outcome.failure) this.outcomes.set(JSON.stringify(choices), outcome);
    return outcome;
  }

  show(outcome, isStart) {
    if (outcome.failure) {
      this.results.dataset.state = "failed";
      this.status.textContent = outcome.failure;
      return;
    }

    this.results.dataset.state = outcome.is_solved ? "solved" : "open";
    this.status.textContent = taskStatus(outcome, isStart);
    this.thresholds.replaceChildren(...outcome.thresholds.map(thresholdItem));

    // The chart of the story's settings already stands beside the finding.
    const chart = lessonChart(isStart ? null : outcome.chart);
    const verdict = outcome.verdict.map((sentence) => h("p", { class: "fine" }, sentence));
    const summary = h("summary", {}, "What ", h("code", {}, "edgelag run"), " says");
    this.evidence.replaceChildren(...chart, h("details", {}, summary, verdict));

    if (outcome.is_solved) this.onSolved(outcome);
  }
}

function taskStatus(outcome, isStart) {
  if (outcome.is_solved) return "Task solved ✓";
  return isStart ? "With the original settings" : "Not solved yet";
}

function thresholdItem({ label, value, limit, status, interval }) {
  const doubt = interval && `The 95% CI is ${interval}. `;
  return h(
    "li",
    { "data-status": status },
    h("span", { class: "what" }, label),
    h("b", { class: "value" }, value),
    h("span", { class: "fine" }, withUnbrokenUnits(`${doubt}Threshold: ${limit}`)),
    h("span", { class: "status" }, THRESHOLD_STATUS_WORDS[status]),
  );
}
