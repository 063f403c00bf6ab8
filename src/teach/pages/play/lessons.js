// Lays out a lesson: system, story, prediction, answer, explanation, and task. All result text comes
// from the engine (src/teach/playground/lessons).

import { byId, h } from "../common/dom.js";
import { lessonChart, lessonPart, paragraphs, withUnbrokenUnits } from "./lesson_parts.js";
import { lessonSystem } from "./lesson_system.js";
import { LessonTask } from "./lesson_task.js";
import { showPlayback } from "./playback.js";

/** The `localStorage` key for solved lesson names. */
const SOLVED_KEY = "edgelag lessons";

/** Returns the names of solved lessons, or an empty set if the browser blocks storage. */
export function solvedLessons() {
  try {
    return new Set(JSON.parse(localStorage.getItem(SOLVED_KEY) ?? "[]"));
  } catch {
    return new Set();
  }
}

function markSolved(name) {
  try {
    localStorage.setItem(SOLVED_KEY, JSON.stringify([...solvedLessons().add(name)]));
  } catch {
    // Saving progress is best effort.
  }
}

/** Renders each `^(x)` as a superscript. Supports one level of nested parentheses in `x`. */
function withExponents(expression) {
  const parts = expression.split(/\^\(((?:[^()]|\([^()]*\))*)\)/);
  return parts.map((part, index) => (index % 2 === 1 ? h("sup", {}, part) : part));
}

function lessonFormula({ expression, legend }) {
  const lines = legend.map((line) => h("li", {}, line));
  return h(
    "details",
    { class: "formula" },
    h("summary", {}, "The formula"),
    h("p", {}, withExponents(expression)),
    h("ul", {}, lines),
  );
}

/** The lesson view, which replaces the playground while a lesson is open. */
export class Lessons {
  /** The open lesson, or null. See src/teach/playground/lessons/lesson.rs for its fields. */
  lesson = null;
  isRevealed = false;

  /**
   * Takes two engines so that quick `checker` requests never queue behind a `simulator` run.
   *
   * Calls `onReveal()` when the answer is revealed, `onNext(name)` to open the next lesson, and
   * `onExplore(scenario)` to load the lesson's scenario in the playground.
   */
  constructor(host, lessons, { simulator, checker, onReveal, onNext, onExplore }) {
    this.host = host;
    this.lessons = lessons;
    this.simulator = simulator;
    this.checker = checker;
    this.onReveal = onReveal;
    this.onNext = onNext;
    this.onExplore = onExplore;
  }

  /**
   * Opens the lesson that matches a scenario and returns true. If none matches, closes the current
   * lesson and returns false.
   */
  open({ name, text }) {
    const lesson =
      this.lessons.find((candidate) => candidate.name === name && candidate.text === text) ?? null;
    if (lesson === this.lesson) return lesson !== null;

    this.simulator.stop();
    this.lesson = lesson;
    this.isRevealed = false;
    this.host.hidden = !lesson;
    this.host.className = "";
    this.host.replaceChildren();
    if (!lesson) return false;

    this.draw();
    this.host.scrollTo(0, 0);
    scrollTo(0, 0);
    return true;
  }

  /** The open lesson's 1-based number. */
  get number() {
    return this.lessons.indexOf(this.lesson) + 1;
  }

  /** The open lesson's section names, in page order. */
  get parts() {
    return [...this.host.children].map((part) => part.dataset.part);
  }

  /** Renders every section up front and relies on CSS to hide spoilers. */
  draw() {
    const { lesson } = this;
    this.feedback = h("div", { id: "feedback", role: "status" });
    this.playback = h("div");
    const formula = h("div");
    const chart = h("div");

    // The task simulates in the background while the student reads.
    const task = new LessonTask(lesson, this.simulator, {
      onOriginal: (outcome) => {
        chart.append(...lessonChart(outcome.chart));
        if (outcome.formula) formula.append(lessonFormula(outcome.formula));
      },
      onSolved: () => {
        this.host.classList.add("solved");
        markSolved(lesson.name);
      },
    });

    const finding = h("div", {}, h("h2", {}, "Why"), paragraphs(lesson.finding), formula);
    this.host.replaceChildren(
      this.story(),
      lessonPart("question", h("h2", {}, lesson.question.trim()), this.form()),
      lessonPart("result", this.resultLine(), this.feedback),
      lessonPart("finding", finding, chart),
      task.element,
      ...(lesson.moments ? [lessonPart("world", this.playback)] : []),
      this.summary(),
    );
  }

  story() {
    const { title, minutes, story, system, is_optional } = this.lesson;
    const mainPath = this.lessons.filter((lesson) => !lesson.is_optional);
    const position = is_optional
      ? "Optional lesson"
      : `Lesson ${this.number} of ${mainPath.length}`;
    const progress = `${position} · about ${minutes} minutes`;
    const heading = [h("p", { class: "fine" }, progress), h("h1", {}, title)];
    return lessonPart("story", heading, lessonSystem(system), paragraphs(story));
  }

  form() {
    const { prediction, result } = this.lesson;
    const fields = prediction.choice
      ? prediction.choice.map(predictionOption)
      : predictionField(result.unit);

    const onsubmit = (event) => {
      event.preventDefault();
      this.predict(Number(new FormData(event.target).get("prediction")));
    };
    const button = h("button", { type: "submit" }, "Show the answer");
    return h("form", { id: "prediction", onsubmit }, fields, button);
  }

  /** Renders the headline result as a sentence, preceded by the yes/no answer if there is one. */
  resultLine() {
    const { value, unit, label, yes_or_no } = this.lesson.result;
    const text = withUnbrokenUnits(unit === "%" ? `${value}%` : `${value} ${unit}`.trim());
    const answer = h("b", {}, yes_or_no ?? text);
    const rest = yes_or_no ? `${text} ${label}` : label;
    return h("p", { id: "lesson-result", tabindex: -1 }, answer, " ", rest);
  }

  summary() {
    const { name, text, summary, guarantee } = this.lesson;
    const button = (id, label, onclick) => h("button", { type: "button", id, onclick }, label);

    const next = this.lessons[this.number];
    const onward = next?.is_optional ? "Optional" : "Next";
    const buttons = [
      next && button("next", `${onward}: ${next.title}`, () => this.onNext(next.name)),
      button("explore", "Explore this scenario in the playground", () =>
        this.onExplore({ name: `lesson-${name}`, text }),
      ),
    ];

    return lessonPart(
      "summary",
      h("h2", {}, "Summary"),
      paragraphs(summary),
      paragraphs(guarantee),
      h("p", { class: "onward" }, buttons),
    );
  }

  /** Grades a prediction (a number or a multiple-choice index) and reveals the answer. */
  async predict(prediction) {
    const { lesson } = this;
    const response = await this.checker.ask({
      request: "predict",
      lesson: lesson.name,
      prediction,
    });
    if (this.lesson !== lesson) return;

    if (response.failure) {
      this.feedback.replaceChildren(h("p", { class: "notice" }, response.failure));
    } else {
      this.feedback.replaceChildren(
        h("p", { "data-grade": response.grade }, withUnbrokenUnits(response.heading)),
        ...response.remarks.flatMap(paragraphs),
        ...lessonChart(response.chart, { hasCaption: false }),
      );
    }

    this.reveal();
    // Hiding the form drops focus, so move it to the result.
    byId("lesson-result").focus();
  }

  /** Replays the lesson's story on a map. Omits suggested fixes, which would spoil the task. */
  replay() {
    const { lesson } = this;
    showPlayback(this.playback, lesson, (request) => this.simulator.ask(request), {
      hasFixes: false,
      heading: "What happened",
      subtitle: lesson.map_subject.trim(),
      narration: parseNarration(lesson),
    });
  }

  /** Reveals the answer, whether or not the student made a prediction. */
  reveal() {
    if (this.isRevealed) return;
    this.isRevealed = true;
    this.host.classList.add("revealed");

    if (this.lesson.moments) this.replay();
    this.onReveal();
  }
}

/** Parses paragraphs like "8.619 s: Jonas sees the seat as sold." into timed captions. */
function parseNarration({ moments }) {
  return moments
    .trim()
    .split(/\n\s*\n/)
    .map((moment) => {
      const [, time, text] = moment.match(/^([\d.]+) s: (.*)/s);
      return { at: Number(time), text };
    });
}

function predictionOption({ text }, index) {
  const radio = h("input", { type: "radio", name: "prediction", value: index, required: true });
  return h("label", {}, radio, h("span", {}, text));
}

function predictionField(unit) {
  const input = h("input", {
    type: "number",
    name: "prediction",
    step: "any",
    min: 0,
    max: unit === "%" ? 100 : null,
    required: true,
  });
  return h("label", {}, "Your prediction:", input, unit);
}
