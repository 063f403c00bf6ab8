// Runs the latest scenario. If all its trials take a while, a first round of a few comes before.

/** Trials of a first round. Two are the fewest with an interval. */
const FIRST_TRIALS = 2;
/** Simulated operations per second, roughly. */
const OPERATIONS_PER_SECOND = 5e5;
/** A shorter run needs no first round. */
const SHORT_SECONDS = 1;
/** A longer first round starts only on request. */
export const LONG_SECONDS = 10;
/** This many finished runs are kept, so that a slider can return to them at once. */
const KEPT_RUNS = 30;

export const REPORT = "report.html";
export const SUMMARY = "summary.csv";

/** The expected time for some trials of a checked scenario. */
export function expectedSeconds(checked, trials = checked.trials) {
  return (checked.operations * trials) / OPERATIONS_PER_SECOND;
}

/** The trials that give the first answer. */
function firstTrials(checked) {
  if (expectedSeconds(checked) < SHORT_SECONDS) return checked.trials;
  return Math.min(FIRST_TRIALS, checked.trials);
}

/**
 * A scenario here is `{ name, text, checked }`. A run is the engine's answer, with its `scenario`,
 * its `trials`, and `isFinal` if those are all.
 */
export class Runs {
  /** The scenario whose results are still missing. */
  wanted = null;
  isRunning = false;
  isInterruptible = false;
  /** Final runs, the oldest first. */
  finished = [];

  /** Calls `onRun(run)` after each round, and `onFailure(message)`. */
  constructor(engine, { onRun, onFailure }) {
    this.engine = engine;
    this.onRun = onRun;
    this.onFailure = onFailure;
  }

  secondsToFirstAnswer(scenario) {
    if (this.known(scenario)) return 0;
    return expectedSeconds(scenario.checked, firstTrials(scenario.checked));
  }

  /**
   * Runs a scenario instead of the present one. The round that gives the first answer is not
   * interrupted, so that answers keep arriving while a slider moves.
   */
  start(scenario) {
    const known = this.known(scenario);
    if (known) {
      this.stop();
      this.onRun({ ...known, scenario });
      return;
    }

    if (this.wanted && isSameScenario(this.wanted, scenario)) return;
    this.wanted = scenario;
    if (this.isInterruptible) this.engine.stop();
    if (!this.isRunning) this.runAllWanted();
  }

  stop() {
    this.wanted = null;
    if (this.isRunning) this.engine.stop();
  }

  known(scenario) {
    return this.finished.find((run) => isSameScenario(run.scenario, scenario));
  }

  async runAllWanted() {
    this.isRunning = true;
    while (this.wanted) {
      const scenario = this.wanted;
      const first = firstTrials(scenario.checked);
      await this.round(scenario, first);

      if (this.wanted === scenario && first < scenario.checked.trials) {
        this.isInterruptible = true;
        await this.round(scenario, scenario.checked.trials);
        this.isInterruptible = false;
      }
      if (this.wanted === scenario) this.wanted = null;
    }
    this.isRunning = false;
  }

  async round(scenario, trials) {
    const { name, text, checked } = scenario;
    const isFinal = trials === checked.trials;
    const extent = isFinal ? { files: [REPORT, SUMMARY] } : { trials };
    const results = await this.engine.ask({ request: "run", name, text, ...extent });
    if (!results) return;

    if (results.failure) {
      if (this.wanted !== scenario) return;
      this.wanted = null;
      this.onFailure(results.failure);
      return;
    }

    const run = { ...results, scenario, trials, isFinal };
    if (isFinal) this.finished = [...this.finished, run].slice(-KEPT_RUNS);
    this.onRun(run);
  }
}

function isSameScenario(a, b) {
  return a.name === b.name && a.text === b.text;
}
