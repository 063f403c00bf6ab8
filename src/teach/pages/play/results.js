// Runs the current scenario and displays the results. The engine computes, formats, and charts
// every metric, just as it does for the `edgelag run` report.

import { byId, h } from "../common/dom.js";
import { seconds } from "../common/format.js";

/** Trial count for the first estimate. Any fewer would flag almost every metric as uncertain. */
const FIRST_TRIALS = 3;
/** Approximate simulator throughput, used to predict run time. */
const OPERATIONS_PER_SECOND = 5e5;
/** If the first estimate is expected to take this long, the user has to click Run. */
const MAX_AUTORUN_SECONDS = 10;

/** Report section names, which double as element IDs. */
const REPORT_PARTS = ["summary", "tiles", "map", "details"];

/**
 * The results pane. Exposes its state to CSS through `data-state` on the root element:
 *
 * - `outdated`: results are missing or came from an earlier scenario.
 * - `provisional`: a first estimate is showing.
 * - `finished`: the full run is showing.
 * - `failed`: errors are showing instead of results.
 */
export class Results {
  /** The displayed results, including the `scenario` that produced them. */
  shown = null;
  /** The previous scenario's results, used to show deltas. */
  baseline = null;
  /** The scenario being simulated, or null if the run finished or was superseded. */
  activeScenario = null;

  /** Calls `onFinished(scenario)` after a full run and `onFailure(message)` if a run fails. */
  constructor(engine, { onFinished, onFailure }) {
    this.engine = engine;
    this.onFinished = onFinished;
    this.onFailure = onFailure;
  }

  /** Discards the results and baseline before switching to an unrelated scenario. */
  clear() {
    this.outdate();
    this.shown = null;
    this.baseline = null;
    for (const id of REPORT_PARTS) byId(id).replaceChildren();
  }

  outdate() {
    if (this.activeScenario) this.engine.stop();
    this.activeScenario = null;
    setState("outdated", "Simulating…");
  }

  fail() {
    this.outdate();
    setState("failed", "No results");
  }

  /** Runs a validated scenario, or shows a Run button if it's expected to be slow. */
  start(scenario, validation) {
    const estimatedSeconds = (validation.operations * FIRST_TRIALS) / OPERATIONS_PER_SECOND;
    const run = () => this.run(scenario, validation);
    if (estimatedSeconds < MAX_AUTORUN_SECONDS) {
      run();
      return;
    }

    const button = h("button", { type: "button", id: "run", onclick: run }, "Run");
    setState(
      "outdated",
      `A first estimate takes about ${seconds(Number(estimatedSeconds.toPrecision(1)))}. `,
      button,
    );
  }

  async run(scenario, validation) {
    this.outdate();
    this.activeScenario = scenario;
    if (this.shown && this.shown.scenario.text !== scenario.text)
      this.baseline = this.shown.baseline;

    const request = {
      request: "run",
      ...scenario,
      baseline: this.baseline,
      is_editable: validation.controls.length > 0,
    };
    if (!(await this.showRun(scenario, { ...request, trials: FIRST_TRIALS }))) return;
    setState("provisional", "First estimate; refining…");

    if (!(await this.showRun(scenario, { ...request, files: ["report.html", "summary.csv"] })))
      return;
    this.activeScenario = null;
    setState("finished", this.baseline ? "Results, compared with the previous run" : "Results");
    this.onFinished(scenario);
  }

  /** Runs the search behind a solve button. Returns null if a later change cancels it. */
  async solve(scenario, control) {
    this.outdate();
    this.activeScenario = scenario;
    setState("outdated", "Searching…");

    const solution = await this.engine.ask({ request: "solve", ...scenario, control });
    return this.activeScenario === scenario ? solution : null;
  }

  /** Sends a run request and shows the results. Returns false if it failed or was superseded. */
  async showRun(scenario, request) {
    const results = await this.engine.ask(request);
    if (!results || this.activeScenario !== scenario) return false;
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

/**
 * Inserts a report section, preserving which `<details>` are open. `html` is safe to insert because
 * the engine escapes all names.
 */
function showExcerpt(element, html) {
  const sections = () => [...element.querySelectorAll("details")];
  const wasOpen = new Map(sections().map((section) => [section.id, section.open]));
  element.innerHTML = html;
  for (const section of sections()) section.open = wasOpen.get(section.id) ?? section.open;
}
