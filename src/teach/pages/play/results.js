// Runs the current scenario and shows its results. The engine words and draws them, as for the
// report of `edgelag run`; nothing here computes or formats a value.

import { byId, h } from "../common/dom.js";
import { seconds } from "../common/format.js";

/** The trials of a first estimate. With fewer, nearly every value would be marked as uncertain. */
const FIRST_TRIALS = 3;
/** Simulated operations per second, roughly. */
const OPERATIONS_PER_SECOND = 5e5;
/** A first estimate that takes longer starts only on request. */
const LONG_SECONDS = 10;

/** The parts of the engine's report, which are also the ids of their elements. */
const REPORT_PARTS = ["summary", "tiles", "map", "details"];

/**
 * The root element has the state in `data-state`, for the style sheet:
 *
 * - `outdated`: the results belong to an earlier scenario, or there are none yet;
 * - `provisional`: they are a first estimate for this scenario;
 * - `finished`;
 * - `failed`: errors take their place.
 */
export class Results {
  /** The results on the page, with the `scenario` that they belong to. */
  shown = null;
  /** What they are compared with. */
  baseline = null;
  /** The scenario that is running; null if its results would be outdated. */
  wanted = null;

  /** Calls `onFinished(scenario)` and `onFailure(message)`. */
  constructor(engine, { onFinished, onFailure }) {
    this.engine = engine;
    this.onFinished = onFinished;
    this.onFailure = onFailure;
  }

  /** Forgets the results, because the next scenario is no change of this one. */
  clear() {
    this.outdate();
    this.shown = null;
    this.baseline = null;
    for (const id of REPORT_PARTS) byId(id).replaceChildren();
  }

  outdate() {
    if (this.wanted) this.engine.stop();
    this.wanted = null;
    setState("outdated", "Simulating…");
  }

  fail() {
    this.outdate();
    setState("failed", "No results");
  }

  /** Runs a scenario that the engine has `checked`; a long one only on request. */
  start(scenario, checked) {
    const wait = (checked.operations * FIRST_TRIALS) / OPERATIONS_PER_SECOND;
    const run = () => this.run(scenario, checked);
    if (wait < LONG_SECONDS) {
      run();
      return;
    }

    const button = h("button", { type: "button", id: "run", onclick: run }, "Run");
    setState(
      "outdated",
      `A first estimate takes about ${seconds(Number(wait.toPrecision(1)))}. `,
      button,
    );
  }

  async run(scenario, checked) {
    this.outdate();
    this.wanted = scenario;
    if (this.shown && this.shown.scenario.text !== scenario.text)
      this.baseline = this.shown.baseline;

    const request = {
      request: "run",
      ...scenario,
      baseline: this.baseline,
      is_editable: checked.controls.length > 0,
    };
    if (!(await this.showRun(scenario, { ...request, trials: FIRST_TRIALS }))) return;
    setState("provisional", "First estimate; refining…");

    if (!(await this.showRun(scenario, { ...request, files: ["report.html", "summary.csv"] })))
      return;
    this.wanted = null;
    setState("finished", this.baseline ? "Results, compared with the previous run" : "Results");
    this.onFinished(scenario);
  }

  /** Runs the search behind a solve button. Returns null if a later change cancels it. */
  async solve(scenario, control) {
    this.outdate();
    this.wanted = scenario;
    setState("outdated", "Searching…");

    const solved = await this.engine.ask({ request: "solve", ...scenario, control });
    return this.wanted === scenario ? solved : null;
  }

  /** Returns false if the run has failed, or is no longer wanted. */
  async showRun(scenario, request) {
    const results = await this.engine.ask(request);
    if (!results || this.wanted !== scenario) return false;
    if (results.failure) {
      this.onFailure(results.failure);
      return false;
    }

    this.shown = { ...results, scenario };
    for (const id of REPORT_PARTS) showExcerpt(byId(id), results.report[id]);
    return true;
  }
}

function setState(state, ...message) {
  document.documentElement.dataset.state = state;
  byId("state").replaceChildren(...message);
}

/** Fills an element with a part of the report, in which the engine has escaped all names. */
function showExcerpt(element, html) {
  const folds = () => [...element.querySelectorAll("details")];
  const wasOpen = new Map(folds().map((fold) => [fold.id, fold.open]));
  element.innerHTML = html;
  for (const fold of folds()) fold.open = wasOpen.get(fold.id) ?? fold.open;
}
