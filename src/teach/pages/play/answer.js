// The answer and the charts of the latest run. The engine words and draws them, as for the report
// of `edgelag run`; nothing here computes or formats a figure.

import { byId, h } from "../common/dom.js";
import { counted, seconds } from "../common/format.js";
import { nameOfControl, presentChoice } from "./controls.js";

/** Fills an element with a part of the report, in which the engine has escaped all names. */
export function showExcerpt(element, html) {
  const folds = [...element.querySelectorAll("summary")];
  const wasOpen = new Map(folds.map((it) => [it.textContent, it.parentElement.open]));
  element.innerHTML = html;

  for (const summary of element.querySelectorAll("summary")) {
    summary.parentElement.open = wasOpen.get(summary.textContent) ?? summary.parentElement.open;
  }
}

/** The first sentence of a run's answer; null if it has tiles for several cases instead. */
function headlineOf(run) {
  const verdict = h("div");
  verdict.innerHTML = run.report.verdict;
  return verdict.querySelector(".tile") ? null : verdict.querySelector("h1")?.textContent;
}

/** The settings of a run in which another one differs, as a sentence each. */
function differingSettings(run, other) {
  const words = [];
  for (const control of run.scenario.checked.controls) {
    const twin = other.scenario.checked.controls.find(({ path }) => path === control.path);
    if (twin && presentChoice(twin).value !== presentChoice(control).value) {
      words.push(`${nameOfControl(control, [])} was ${presentChoice(control).label}.`);
    }
  }
  return words;
}

/**
 * The root element has the state in `data-state`, for the style sheet:
 *
 * - `outdated`: the answer belongs to an earlier setting, or there is none yet;
 * - `provisional`: it belongs to this setting, but trials are missing;
 * - `finished`;
 * - `failed`: errors stand in its place.
 */
export class AnswerView {
  /** The shown run. */
  run = null;
  /** The last finished run, and the one before it. */
  lastFinished = null;
  earlier = null;

  clear() {
    this.run = null;
    this.lastFinished = null;
    this.earlier = null;
    for (const id of ["answer", "before", "warnings", "evidence"]) {
      byId(id).replaceChildren();
    }
  }

  showRunning() {
    this.setState("outdated", "Simulating…");
  }

  showFailed() {
    this.setState("failed", "No answer");
  }

  /** Asks before a long run. */
  offerRun(expectedSeconds, onclick) {
    const button = h("button", { type: "button", id: "run", onclick }, "Run");
    const time = seconds(Number(expectedSeconds.toPrecision(1)));
    this.setState("outdated", `This setting takes about ${time} to simulate. `, button);
  }

  /** `isPresent` says whether controls and text still have the setting of the run. */
  show(run, isPresent) {
    if (run.report !== this.run?.report) this.showReport(run.report);
    this.run = run;
    if (!isPresent) return;

    if (this.lastFinished?.scenario.text !== run.scenario.text) this.earlier = this.lastFinished;
    if (run.isFinal) this.lastFinished = run;
    this.showEarlier();

    const all = counted(run.scenario.checked.trials, "trial");
    if (run.isFinal) this.setState("finished", `Simulated in ${all}`);
    else this.setState("provisional", `First ${run.trials} of ${all}; simulating the others…`);
  }

  showReport({ verdict, evidence, notes }) {
    showExcerpt(byId("answer"), verdict);
    showExcerpt(byId("evidence"), evidence);
    byId("warnings").replaceChildren(...notes.map((note) => h("li", {}, `Note: ${note}`)));
  }

  /** The answer before the last change, so that the reader sees what the change did. */
  showEarlier() {
    const headline = this.earlier && headlineOf(this.earlier);
    if (!headline) {
      byId("before").replaceChildren();
      return;
    }

    const settings = differingSettings(this.earlier, this.run);
    const sentences = [`${headline}.`, ...settings].join(" ");
    byId("before").replaceChildren(h("b", {}, "Before your change:"), ` ${sentences}`);
  }

  setState(state, ...message) {
    document.documentElement.dataset.state = state;
    byId("state").replaceChildren(...message);
  }
}
