// The key figures of the present setting, beside those of the settings tried before.

/**
 * The key figures: title, operation, metric and statistic, formatter. `unless` is the value that needs no mention, and
 * `tone` the meaning of its colour in a chart.
 */
const FIGURES = [
  { name: "Stale reads", key: ["read", "stale_rate", "rate"], write: percent, tone: "old" },
  { name: "Read median", key: ["read", "latency", "p50"], write: latency },
  { name: "Read p99", key: ["read", "latency", "p99"], write: latency },
  { name: "Write p99", key: ["write", "latency", "p99"], write: latency },
  { name: "Update p99", key: ["update", "latency", "p99"], write: latency },
  { name: "Edge hits", key: ["read", "hit_ratio", "rate"], write: percent },
  { name: "Reads answered", key: ["read", "availability", "rate"], write: percent, unless: 1 },
  { name: "Writes answered", key: ["write", "availability", "rate"], write: percent, unless: 1 },
  {
    name: "Lost writes",
    key: ["write", "lost_writes", "rate"],
    write: percent,
    unless: 0,
    tone: "failed",
  },
  {
    name: "Lost updates",
    key: ["update", "lost_updates", "rate"],
    write: percent,
    unless: 0,
    tone: "failed",
  },
  { name: "Broken flows", key: ["*", "broken", "rate"], write: percent, tone: "failed" },
  { name: "Flow p99", key: ["*", "flow_time", "p99"], write: latency },
  { name: "Monthly cost", key: ["*", "cost", "per_month"], write: dollars },
];

/** How to write values with this unit and statistic. */
function writerOf(unit, stat) {
  return (
    { s: seconds, USD: dollars, "1/s": perSecond }[unit] ?? (stat === "rate" ? percent : short)
  );
}

/** The cases and namespaces of results. */
function groupsOf(estimates) {
  const groups = new Map();
  for (const { case: label, namespace } of estimates) {
    if (namespace !== EVERYWHERE)
      groups.set(JSON.stringify([label, namespace]), { case: label, namespace });
  }
  return [...groups.values()];
}

/** The estimates of the key figures for a case and namespace, by name. */
function keyFigures(estimates, group) {
  const ours = estimates.filter(
    (row) => row.case === group.case && row.namespace === group.namespace,
  );
  const found = FIGURES.map(({ name, key }) => {
    const row = ours.find((it) => it.op === key[0] && it.metric === key[1] && it.stat === key[2]);
    return [name, row?.value === null ? undefined : row];
  });
  return new Map(found.filter(([, row]) => row));
}

/** Whether the intervals of two estimates overlap. Without an interval, nothing is sure. */
function overlap(a, b) {
  if ([a, b].some((row) => row.ci_lo === null || row.ci_hi === null)) return true;
  return a.ci_lo <= b.ci_hi && b.ci_lo <= a.ci_hi;
}

/** The ends of an interval, with their unit once. */
function intervalText({ value, ci_lo: lo, ci_hi: hi }, write) {
  const words = intervalInWords(value, lo, hi, write);
  return words.startsWith("95 %")
    ? withOneUnit(write(lo), write(hi), (from, to) => `${from} to ${to}`)
    : words;
}

/** The line below a figure. A local answer needs a reason more than an interval. */
function note(row, write) {
  const isLocal = row.metric === "latency" && row.value === 0 && !row.ci_hi;
  return isLocal ? "answered in the client's own city" : intervalText(row, write);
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

/** The checks of the goals, with the present values; in lessons in plain words. */
function showGoals(host, goals, isLesson) {
  const item = (check) => {
    const { goal, status, value, ci_lo: lo, ci_hi: hi } = check;
    const text = value !== null && ` now ${withInterval(value, lo, hi, writerOfGoal(check))}`;
    const name = isLesson
      ? h("span", { title: goal }, `${goalInWords(check)};`)
      : h("code", {}, goal);
    return h("li", { "data-status": status }, h("b", {}, status), " ", name, text);
  };
  host.replaceChildren(...goals.map(item));
}

/** The direction of a clear difference from the value before. */
function direction(row, earlier) {
  if (overlap(row, earlier)) return "≈";
  return row.value > earlier.value ? "▲" : "▼";
}

/** One sentence on what the last change did, for screen readers. */
function changeInWords(change, now, before) {
  const clear = [];
  for (const { name, write } of FIGURES) {
    const [a, b] = [before.get(name), now.get(name)];
    if (a && b && !overlap(a, b)) {
      clear.push(`${name.toLowerCase()} from ${write(a.value)} to ${write(b.value)}`);
    }
  }
  const effect = clear.length === 0 ? "no clear difference in these figures" : clear.join("; ");
  return `${change}: ${effect}.`;
}

/** The cards of all key figures. `earlierSetting` names their setting if the controls already show another one. */
function showFigures(host, { now, before, shown, isFinal, earlierSetting }) {
  for (const { name, unless } of FIGURES) {
    const row = now.get(name);
    if (row && row.value !== unless) shown.add(name);
  }
  host.classList.toggle("first", !isFinal);
  host.classList.toggle("outdated", Boolean(earlierSetting));
  const cards = FIGURES.filter(({ name }) => shown.has(name) && now.has(name)).map(
    ({ name, write }) => {
      const [row, earlier] = [now.get(name), before?.get(name)];
      return h(
        "div",
        { class: "tile", "data-figure": name, "data-value": row.value },
        h("h3", {}, name),
        h("p", { class: "value" }, write(row.value)),
        h("p", { class: "interval" }, earlierSetting ? `for ${earlierSetting}` : note(row, write)),
        earlier &&
          h("p", { class: "before" }, `${direction(row, earlier)} before: ${write(earlier.value)}`),
      );
    },
  );
  host.replaceChildren(...cards);
}

/** As in the terminal, a latency of zero is an answer at the user's location. */
function latency(value) {
  return value === 0 ? "local" : seconds(value);
}
