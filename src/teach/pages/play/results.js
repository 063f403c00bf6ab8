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

/** Stands in for the response to a request that the user canceled. */
const CANCELED = {};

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
  /** The request that the engine is working on, or null if it finished or was superseded. */
  activeRequest = null;

  /** Calls `onFinished(scenario, validation)` after a full run, and `onFailure(message)` if a run fails. */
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
    if (this.activeRequest) this.engine.stop();
    this.activeRequest = null;
    setState("outdated", "Simulating…");
  }

  fail() {
    this.outdate();
    setState("failed", "No results");
  }

  /** Runs a validated scenario, or shows a Run button if it's expected to be slow. */
  start(scenario, validation) {
    // A canceled search or a rejected change leaves the results as valid as they were.
    if (this.shown?.scenario === scenario && this.shown.isFinal) {
      this.finish();
      this.onFinished(scenario, validation);
      return;
    }

    const estimatedSeconds = (validation.operations * FIRST_TRIALS) / OPERATIONS_PER_SECOND;
    const run = () => this.run(scenario, validation);
    if (estimatedSeconds < MAX_AUTORUN_SECONDS) {
      run();
      return;
    }

    const wait = seconds(Number(estimatedSeconds.toPrecision(1)));
    setState("outdated", `A first estimate takes about ${wait}. `, runButton(run));
  }

  async run(scenario, validation) {
    this.outdate();
    if (this.shown && this.shown.scenario.text !== scenario.text)
      this.baseline = this.shown.baseline;

    const request = {
      request: "run",
      ...scenario,
      baseline: this.baseline,
      is_editable: validation.controls.length > 0,
    };
    const steps = [
      { state: "outdated", text: "Simulating…", options: { trials: FIRST_TRIALS } },
      {
        state: "provisional",
        text: "First estimate; refining…",
        options: { files: ["report.html", "summary.csv"] },
      },
    ];
    for (const { state, text, options } of steps) {
      const results = await this.ask({ ...request, ...options }, state, text);
      if (results === CANCELED) {
        const shown = state === "provisional" ? " This is a first estimate. " : " ";
        setState(
          state,
          `Canceled.${shown}`,
          runButton(() => this.run(scenario, validation)),
        );
      } else if (results?.failure) {
        this.onFailure(results.failure);
      }
      if (!results?.report) return;

      this.shown = { ...results, scenario };
      for (const id of REPORT_PARTS) showExcerpt(byId(id), results.report[id]);
    }

    this.shown.isFinal = true;
    this.finish();
    this.onFinished(scenario, validation);
  }

  finish() {
    setState("finished", this.baseline ? "Results, compared with the previous run" : "Results");
  }

  /** Runs the search behind a solve button. Returns null if it's canceled or superseded. */
  async solve(scenario, control) {
    this.outdate();
    const request = { request: "solve", ...scenario, control };
    const solution = await this.ask(request, "outdated", "Searching…");
    return solution === CANCELED ? null : solution;
  }

  /** Tests the fixes for the finished run. Returns null if that's canceled or superseded. */
  async testFixes() {
    const request = { request: "fixes", ...this.shown.scenario };
    const fixes = await this.ask(request, "finished", "Testing fixes…");
    if (fixes) this.finish();
    return fixes === CANCELED ? null : fixes;
  }

  /**
   * Sends `request`, and shows `text` with its progress and a button that cancels it. Resolves to the
   * response, to `CANCELED`, or to null if a later change supersedes it.
   */
  async ask(request, state, text) {
    const progress = h("progress", { max: 100, "aria-label": text });
    const onclick = () => {
      this.engine.stop();
      // The button is about to disappear.
      byId("state").focus({ preventScroll: true });
    };
    const cancel = h("button", { type: "button", id: "cancel", onclick }, "Cancel");
    setState(state, text, progress, cancel);

    let percent = 0;
    const onPercent = () => {
      // The engine can only estimate the number of steps in a search, which may outlast the bar.
      percent += 1;
      if (percent < progress.max) progress.value = percent;
      else progress.removeAttribute("value");
    };

    this.activeRequest = request;
    const response = await this.engine.ask(request, onPercent);
    if (this.activeRequest !== request) return null;
    this.activeRequest = null;
    return response ?? CANCELED;
  }
}

function runButton(onclick) {
  return h("button", { type: "button", id: "run", onclick }, "Run");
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
