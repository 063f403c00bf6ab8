// Lessons: a story, a prediction, the answer with its reason, and a task. The engine words all
// results (src/teach/playground/lessons); this script lays them out.

import { byId, h } from "../common/dom.js";
import { lessonChart, lessonPart, paragraphs, withUnbrokenUnits } from "./lesson_parts.js";
import { LessonTask } from "./lesson_task.js";
import { showPlayback } from "./playback.js";

/** The key under which the browser stores the names of the solved lessons. */
const SOLVED_KEY = "edgelag lessons";

/** The names of the solved lessons. Browsers may refuse to store them. */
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
    // The lesson works without it.
  }
}

/** Raises each `^(x)`. An exponent may contain one more level of brackets. */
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

/** The page of the open lesson. It takes the place of the playground. */
export class Lessons {
  /** The open lesson, as src/teach/playground/lessons/lesson.rs defines it; null if none is open. */
  lesson = null;
  isRevealed = false;

  /**
   * `simulator` and `checker` are engines; the second must be free for quick responses. Calls
   * `onReveal()` when the answer appears, `onNext(name)` to open another lesson, and
   * `onExplore(scenario)` to open the lesson's scenario in the playground.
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

  /** Opens the lesson that has this scenario, or else closes the open one. Returns if one is open. */
  open({ name, text }) {
    const lesson = this.lessons.find((other) => other.name === name && other.text === text) ?? null;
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

  /** The position of the open lesson, from 1. */
  get number() {
    return this.lessons.indexOf(this.lesson) + 1;
  }

  /** The names of the parts of the open lesson, in their order. */
  get parts() {
    return [...this.host.children].map((part) => part.dataset.part);
  }

  /** Draws all parts at once. The style sheet hides those that would give the answer away. */
  draw() {
    const { lesson } = this;
    this.feedback = h("div", { id: "feedback", role: "status" });
    this.playback = h("div");
    this.fixedPlayback = h("div", { id: "fixed" });
    const formula = h("div");
    const chart = h("div");

    // The first run of the task has the settings of the story. It ends while the student reads.
    const task = new LessonTask(lesson, this.simulator, {
      onSolved: ({ text }) => {
        this.host.classList.add("solved");
        markSolved(lesson.name);
        if (lesson.moments)
          this.replay(this.fixedPlayback, text, { heading: "The same events with your fix" });
      },
    });
    task.startOutcome.then((outcome) => {
      chart.append(...lessonChart(outcome?.chart));
      if (outcome?.formula) formula.append(lessonFormula(outcome.formula));
    });

    const finding = h("div", {}, h("h2", {}, "Why"), paragraphs(lesson.finding), formula);
    this.host.replaceChildren(
      this.story(),
      lessonPart("question", h("h2", {}, lesson.question.trim()), this.form()),
      lessonPart("result", this.resultLine(), this.feedback),
      lessonPart("finding", finding, chart),
      ...(lesson.moments ? [lessonPart("world", this.playback)] : []),
      task.element,
      this.summary(),
    );
  }

  story() {
    const { title, minutes, story } = this.lesson;
    const progress = `Lesson ${this.number} of ${this.lessons.length} · about ${minutes} minutes`;
    const heading = [h("p", { class: "fine" }, progress), h("h1", {}, title)];
    return lessonPart("story", heading, paragraphs(story));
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

  /** The one result of the lesson, as the start of a sentence. A yes or a no comes before it. */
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
    const buttons = [
      next && button("next", `Next: ${next.title}`, () => this.onNext(next.name)),
      button("explore", "Explore this scenario in the playground", () =>
        this.onExplore({ name: `lesson-${name}`, text }),
      ),
    ];

    return lessonPart(
      "summary",
      h("h2", {}, "Summary"),
      paragraphs(summary),
      paragraphs(guarantee),
      this.fixedPlayback,
      h("p", { class: "onward" }, buttons),
    );
  }

  /** Grades a number, or the position of an option, and shows the answer. */
  async predict(prediction) {
    const { lesson } = this;
    const answer = await this.checker.ask({ request: "predict", lesson: lesson.name, prediction });
    if (this.lesson !== lesson) return;

    if (answer.failure) {
      this.feedback.replaceChildren(h("p", { class: "notice" }, answer.failure));
    } else {
      this.feedback.replaceChildren(
        h("p", { "data-grade": answer.grade }, withUnbrokenUnits(answer.heading)),
        ...answer.remarks.flatMap(paragraphs),
        ...lessonChart(answer.chart, { hasCaption: false }),
      );
    }

    this.reveal();
    // The form has gone, and the focus with it.
    byId("lesson-result").focus();
  }

  /** Replays the events of the lesson with the settings in `text`. Fixes would solve the task. */
  replay(element, text, words) {
    const ask = (request) => this.simulator.ask(request);
    showPlayback(element, { name: this.lesson.name, text }, ask, { hasFixes: false, ...words });
  }

  /** Shows the answer, after a prediction or without one. */
  reveal() {
    if (this.isRevealed) return;
    this.isRevealed = true;
    this.host.classList.add("revealed");

    const { lesson } = this;
    if (lesson.moments) {
      const words = {
        heading: "What happened",
        subtitle: lesson.map_subject.trim(),
        narration: narrationOf(lesson),
      };
      this.replay(this.playback, lesson.text, words);
    }
    this.onReveal();
  }
}

/** The moments of a lesson, such as "8.619 s: Jonas sees the seat as sold." */
function narrationOf({ moments }) {
  return moments
    .trim()
    .split(/\n\s*\n/)
    .map((moment) => {
      const [, time, text] = moment.match(/^([\d.]+) s: (.*)/s);
      return { at: Number(time), text };
    });
}

function predictionOption({ text }, position) {
  const radio = h("input", { type: "radio", name: "prediction", value: position, required: true });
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
