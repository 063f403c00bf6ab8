// The goals of a lesson in plain words, and the figures that lessons write themselves.

/** How to write values with this unit and statistic. */
function writerOf(unit, stat) {
  return (
    { s: seconds, USD: dollars, "1/s": perSecond }[unit] ?? (stat === "rate" ? percent : short)
  );
}

/** The ends of an interval, with their unit once. */
function intervalText({ value, ci_lo: lo, ci_hi: hi }, write) {
  const words = intervalInWords(value, lo, hi, write);
  return words.startsWith("95 %")
    ? withOneUnit(write(lo), write(hi), (from, to) => `${from} to ${to}`)
    : words;
}

/** What the goals of the lessons limit, by figure, where its label needs explaining. */
const GOAL_WORDS = {
  hits: "reads answered by a cache",
  fresh_at_commit: "fresh reads at the confirmation",
  went_back: "reads that go back in time",
  own_missed: "own changes that are missing",
  increments_kept: "increments that count",
  origin: "requests to the origin",
  recovered: "runs in which all copies catch up",
  "behind{op=read}": "versions behind",
  "read.p99": "time per read (p99)",
  "write.p99": "time per change (p99)",
};
const COMPARISONS = {
  "<": "below",
  "<=": "at most",
  ">": "above",
  ">=": "at least",
  "==": "exactly",
};

/** The function that writes the values of a goal's figure. */
function writerOfGoal({ unit, is_share: isShare }) {
  return writerOf(unit, isShare ? "rate" : "mean");
}

/** A goal in plain words. */
function goalInWords(check) {
  const { goal, figure, label, operator, limit, namespace, phase } = check;
  const details = [goal.includes("namespace") && namespace, phase && "during the fault"].filter(
    Boolean,
  );
  const what = `${GOAL_WORDS[figure] ?? label}${details.length > 0 ? ` (${details.join(", ")})` : ""}`;
  return `${what} must be ${COMPARISONS[operator]} ${writerOfGoal(check)(limit)}`;
}

/** The checks of the goals, with the present values. */
function showGoals(host, goals) {
  const item = (check) => {
    const { goal, status, value, ci_lo: lo, ci_hi: hi } = check;
    const text = value !== null && ` now ${withInterval(value, lo, hi, writerOfGoal(check))}`;
    const name = h("span", { title: goal }, `${goalInWords(check)};`);
    return h("li", { "data-status": status }, h("b", {}, status), " ", name, text);
  };
  host.replaceChildren(...goals.map(item));
}
