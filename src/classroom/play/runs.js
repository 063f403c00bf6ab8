// Runs the latest scenario: first a few trials for a quick answer, then all.

/** Trials of the first round. Two are the fewest with an interval. */
const FIRST_TRIALS = 2;
/** Simulated operations per second, roughly. */
const OPERATIONS_PER_SECOND = 5e5;
/** A longer first round starts only on request. */
const LONG_SECONDS = 10;
const REPORT = "report.html";
const SUMMARY = "summary.csv";

class Runs {
  /** Calls `onRun` after each round, and `onFailure` with a message. */
  constructor(parts, { onRun, onFailure }) {
    this.engine = createEngine(parts);
    Object.assign(this, {
      onRun,
      onFailure,
      wanted: null,
      isRunning: false,
      isInterruptible: false,
    });
  }

  /** The expected time of the first round, in seconds. */
  static firstSeconds(checked) {
    return (checked.operations * Math.min(FIRST_TRIALS, checked.trials)) / OPERATIONS_PER_SECOND;
  }

  /**
   * Runs a scenario instead of the present one. A first round ends before: while a slider moves, its figures follow.
   */
  start(scenario) {
    this.wanted = scenario;
    if (this.isInterruptible) this.engine.stop();
    if (!this.isRunning) this.run();
  }

  stop() {
    this.wanted = null;
    if (this.isRunning) this.engine.stop();
  }

  async run() {
    this.isRunning = true;
    while (this.wanted) {
      const scenario = this.wanted;
      const isQuick = scenario.checked.trials > FIRST_TRIALS;
      if (isQuick) await this.round(scenario, { trials: FIRST_TRIALS });
      if (this.wanted !== scenario) continue;
      this.isInterruptible = true;
      await this.round(scenario, { files: [REPORT, SUMMARY] });
      this.isInterruptible = false;
      if (this.wanted === scenario) this.wanted = null;
    }
    this.isRunning = false;
  }

  async round(scenario, more) {
    const { name, text, checked } = scenario;
    const answer = await this.engine.ask({ request: "run", name, text, ...more });
    if (!answer) return;
    if (answer.failure) {
      this.wanted = this.wanted === scenario ? null : this.wanted;
      this.onFailure(answer.failure);
    } else {
      this.onRun(scenario, {
        trials: more.trials ?? checked.trials,
        isFinal: !more.trials,
        ...answer,
      });
    }
  }
}
