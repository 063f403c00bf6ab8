// A lesson's hands-on task: the student adjusts settings until every threshold passes.
//
// A run takes longer than a drag, so the task simulates every combination of choices in the
// background, starting with those nearest to the current one.

import { h } from "../common/dom.js";
import { controlElement } from "./controls.js";
import { lessonDiagram } from "./lesson_diagram.js";
import { lessonPart, paragraphs, withUnbrokenUnits } from "./lesson_parts.js";

const THRESHOLD_STATUS_LABELS = { pass: "✓ pass", fail: "✗ fail", inconclusive: "? inconclusive" };

export class LessonTask {
  /** The engine's outcomes, keyed by the JSON-encoded choices. */
  outcomes = new Map();

  /**
   * Starts simulating. Calls `onOriginal(outcome)` with the outcome of the original settings, and
   * `onSolved()` whenever all thresholds pass.
   */
  constructor(lesson, engine, { onOriginal, onSolved }) {
    this.lesson = lesson;
    this.engine = engine;
    this.onOriginal = onOriginal;
    this.onSolved = onSolved;
    /** The selected label for each control. */
    this.choices = lesson.controls.map((control) => control.start);
    this.start = JSON.stringify(this.choices);

    this.before = h("div", { id: "before" });
    this.after = h("div", { id: "after" });
    this.status = h("p", { id: "task-status", role: "status" });
    this.thresholds = h("ul", { id: "task-thresholds" });
    this.evidence = h("div");
    const summary = h("summary", {}, "What ", h("code", {}, "edgelag run"), " says");
    const verdict = h("details", {}, summary, this.evidence);
    this.results = h("div", { id: "task-results" }, this.status, this.thresholds, verdict);

    const controls = lesson.controls.map((control, index) => this.control(control, index));
    const hint = h("details", {}, h("summary", {}, "Hint"), paragraphs(lesson.hint));
    this.element = lessonPart(
      "task",
      h("div", { id: "task-text" }, h("h2", {}, "Your turn"), paragraphs(lesson.task)),
      h("div", { id: "diagrams" }, this.before, this.after),
      h("div", { id: "task-controls" }, controls, this.results, hint),
    );

    this.show();
    this.simulateAll();
  }

  control({ label, choices, start }, index) {
    const isQuantity = choices.every((choice) => /^\d/.test(choice.label));
    const kind = isQuantity ? "slider" : "radio";
    const options = choices.map((choice) => ({ ...choice, is_selected: choice.label === start }));

    return controlElement({ label, kind, choices: options }, (choice) => {
      this.choices[index] = choice;
      this.show();
    });
  }

  async simulateAll() {
    const pending = choiceCombinations(this.lesson.controls);
    while (pending.length > 0) {
      pending.sort((a, b) => this.distance(b) - this.distance(a));
      const choices = pending.pop();
      const outcome = await this.engine.ask({ request: "try", lesson: this.lesson.name, choices });
      // Leaving the lesson canceled the request.
      if (!outcome) return;

      const key = JSON.stringify(choices);
      this.outcomes.set(key, outcome);
      if (key === this.start && !outcome.failure) {
        const { diagram } = outcome;
        const caption = { heading: "Before", notes: [diagram.subject] };
        this.before.replaceChildren(lessonDiagram(diagram, caption));
        this.onOriginal(outcome);
      }
      if (this.distance(choices) === 0) this.show();
    }
    this.element.dataset.ready = "";
  }

  /** Counts the controls that the student would have to move to reach `choices`. */
  distance(choices) {
    return choices.filter((choice, index) => choice !== this.choices[index]).length;
  }

  show() {
    const outcome = this.outcomes.get(JSON.stringify(this.choices));
    if (!outcome || outcome.failure) {
      this.results.dataset.state = outcome ? "failed" : "running";
      this.status.textContent = outcome?.failure ?? "Simulating…";
      return;
    }

    const changes = this.changes();
    const original = changes.length > 0 ? this.outcomes.get(this.start) : null;
    const notes = changes.length > 0 ? changes : ["No change yet"];
    this.after.replaceChildren(
      lessonDiagram(outcome.diagram, { heading: "After", notes, original: original?.diagram }),
    );

    this.results.dataset.state = outcome.is_solved ? "solved" : "open";
    this.status.textContent = taskStatus(outcome, changes.length === 0);
    this.thresholds.replaceChildren(
      ...outcome.thresholds.map((line, index) =>
        thresholdItem(line, original?.thresholds?.[index]),
      ),
    );
    this.evidence.replaceChildren(
      ...outcome.verdict.map((sentence) => h("p", { class: "fine" }, sentence)),
    );

    if (outcome.is_solved) this.onSolved();
  }

  /** Describes each control that the student has moved, as in "TTL: 60 s → 5 s". */
  changes() {
    return this.lesson.controls.flatMap(({ label, start }, index) => {
      const choice = this.choices[index];
      return choice === start ? [] : [withUnbrokenUnits(`${label}: ${start} → ${choice}`)];
    });
  }
}

/** Lists every way to pick one label per control. */
function choiceCombinations(controls) {
  let combinations = [[]];
  for (const { choices } of controls)
    combinations = combinations.flatMap((labels) => choices.map(({ label }) => [...labels, label]));
  return combinations;
}

function taskStatus(outcome, isInitial) {
  if (outcome.is_solved) return "Task solved ✓";
  return isInitial ? "With the original settings" : "Not solved yet";
}

function thresholdItem({ label, value, limit, status, interval }, original) {
  const notes = [
    original && original.value !== value && `Before: ${original.value}.`,
    interval && `The 95% CI is ${interval}.`,
    `Threshold: ${limit}`,
  ];
  return h(
    "li",
    { "data-status": status },
    h("span", { class: "what" }, label),
    h("b", { class: "value" }, value),
    h("span", { class: "fine" }, withUnbrokenUnits(notes.filter(Boolean).join(" "))),
    h("span", { class: "status" }, THRESHOLD_STATUS_LABELS[status]),
  );
}
