// The key figures of the present setting, beside those of the settings tried before.

/** The key figures: title, operation, metric and statistic, formatter; `unless` is the value that needs no mention. */
const FIGURES = [
  { name: "Stale reads", key: ["read", "stale_rate", "rate"], write: percent },
  { name: "Read median", key: ["read", "latency", "p50"], write: latency },
  { name: "Read p99", key: ["read", "latency", "p99"], write: latency },
  { name: "Write p99", key: ["write", "latency", "p99"], write: latency },
  { name: "Update p99", key: ["update", "latency", "p99"], write: latency },
  { name: "Edge hits", key: ["read", "hit_ratio", "rate"], write: percent },
  { name: "Reads answered", key: ["read", "availability", "rate"], write: percent, unless: 1 },
  { name: "Writes answered", key: ["write", "availability", "rate"], write: percent, unless: 1 },
  { name: "Lost writes", key: ["write", "lost_writes", "rate"], write: percent, unless: 0 },
  { name: "Lost updates", key: ["update", "lost_updates", "rate"], write: percent, unless: 0 },
  { name: "Monthly cost", key: ["*", "cost", "per_month"], write: dollars },
];

/** How to write values with this unit and statistic. */
function writerOf(unit, stat) {
  return { s: seconds, USD: dollars, "1/s": perSecond }[unit] ?? (stat === "rate" ? percent : short);
}

/** The cases and namespaces of results. */
function groupsOf(estimates) {
  const groups = new Map();
  for (const { case: label, namespace } of estimates) {
    if (namespace !== EVERYWHERE) groups.set(JSON.stringify([label, namespace]), { case: label, namespace });
  }
  return [...groups.values()];
}

/** The estimates of the key figures for a case and namespace, by name. */
function keyFigures(estimates, group) {
  const ours = estimates.filter((row) => row.case === group.case && row.namespace === group.namespace);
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

function estimateText(row, write) {
  return withInterval(row.value, row.ci_lo, row.ci_hi, write);
}

/** The ends of an interval, with their unit once. */
function intervalText({ value, ci_lo: lo, ci_hi: hi }, write) {
  const words = intervalInWords(value, lo, hi, write);
  return words.startsWith("95 %") ? withOneUnit(write(lo), write(hi), (from, to) => `${from} to ${to}`) : words;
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
const COMPARISONS = { "<": "below", "<=": "at most", ">": "above", ">=": "at least", "==": "exactly" };

/** The function that writes the values of a goal's figure. */
function writerOfGoal({ unit, is_share: isShare }) {
  return writerOf(unit, isShare ? "rate" : "mean");
}

/** A goal in plain words. */
function goalInWords(check) {
  const { goal, figure, label, operator, limit, namespace, phase } = check;
  const details = [goal.includes("namespace") && namespace, phase && "during the fault"].filter(Boolean);
  const what = `${GOAL_WORDS[figure] ?? label}${details.length > 0 ? ` (${details.join(", ")})` : ""}`;
  return `${what} must be ${COMPARISONS[operator]} ${writerOfGoal(check)(limit)}`;
}

/** The checks of the goals, with the present values; in lessons in plain words. */
function showGoals(host, goals, isLesson) {
  const item = (check) => {
    const { goal, status, value, ci_lo: lo, ci_hi: hi } = check;
    const text = value !== null && ` now ${withInterval(value, lo, hi, writerOfGoal(check))}`;
    const name = isLesson ? h("span", { title: goal }, `${goalInWords(check)};`) : h("code", {}, goal);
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

const CHART_HEIGHT = 58;
const MARGIN = 7;
const LABEL_SIZE = 10;

/**
 * The values of a figure by the position of a control. Each tried setting is a dot with its interval; `choose(run)`
 * returns to it.
 */
function trail(dots, choices, write, width, choose) {
  const top = Math.max(...dots.map(({ row }) => row.ci_hi ?? row.value), 1e-12);
  // Wide intervals of the first trials must not flatten the values.
  const most = Math.min(top, 2.5 * Math.max(...dots.map(({ row }) => row.value), 1e-12));
  const x = (at) => MARGIN + (at / Math.max(choices.length - 1, 1)) * (width - 2 * MARGIN);
  const y = (value) => CHART_HEIGHT - MARGIN - (Math.min(value, most) / most) * (CHART_HEIGHT - 2 * MARGIN);
  const path = dots.map(
    ({ at, row }, i) => `${i === 0 ? "M" : "L"}${x(at).toFixed(1)} ${y(row.value).toFixed(1)}`,
  );
  const mark = ({ at, row, run, isPresent, label }) => {
    const place = { class: isPresent ? "dot present" : "dot", onclick: () => choose(run) };
    const whisker = row.ci_lo !== null && { x1: x(at), x2: x(at), y1: y(row.ci_lo), y2: y(row.ci_hi) };
    return s(
      "g",
      place,
      s("title", {}, `${label}: ${estimateText(row, write)}`),
      whisker && s("line", whisker),
      s("circle", { class: "target", cx: x(at), cy: y(row.value), r: 12 }),
      s("circle", { cx: x(at), cy: y(row.value), r: isPresent ? 4.5 : 3 }),
    );
  };
  const baseline = s("path", { class: "zero", d: `M0 ${y(0)}H${width}` });
  const label = (choice, more) =>
    s("text", { y: CHART_HEIGHT + 4, "font-size": LABEL_SIZE, ...more }, cut(choice.label, 12));
  const height = CHART_HEIGHT + LABEL_SIZE;
  return s(
    "svg",
    { class: "trail", viewBox: `0 0 ${width} ${height}`, width, height, "aria-hidden": "true" },
    baseline,
    label(choices[0], { x: 0 }),
    label(choices.at(-1), { x: width, "text-anchor": "end" }),
    s("path", { class: "path", d: path.join("") }),
    ...dots.map(mark),
  );
}

/**
 * The cards of all key figures. `dots(name)` returns the runs that differ from the present one only in the control
 * that was moved last. `earlierSetting` names the setting of the figures if the controls already show another one.
 */
function showFigures(host, { now, before, shown, dots, choices, choose, isFinal, earlierSetting }) {
  for (const { name, unless } of FIGURES) {
    const row = now.get(name);
    if (row && row.value !== unless) shown.add(name);
  }
  host.classList.toggle("first", !isFinal);
  host.classList.toggle("outdated", Boolean(earlierSetting));
  const width = Math.max(Math.floor(cardWidth(host)), 100);
  const cards = FIGURES.filter(({ name }) => shown.has(name) && now.has(name)).map(({ name, write }) => {
    const [row, earlier] = [now.get(name), before?.get(name)];
    const all = dots(name);
    return h(
      "div",
      { class: "tile", "data-figure": name, "data-value": row.value },
      h("h3", {}, name),
      h("p", { class: "value" }, write(row.value)),
      h("p", { class: "interval" }, earlierSetting ? `for ${earlierSetting}` : note(row, write)),
      earlier && h("p", { class: "before" }, `${direction(row, earlier)} before: ${write(earlier.value)}`),
      all.length > 1 && trail(all, choices, write, width, choose),
      all.length > 1 && all[0].isQuick && h("p", { class: "before" }, `curve: ${FIRST_TRIALS} trials each`),
    );
  });
  host.replaceChildren(...cards);
}

/** The inner width of a card in the present layout. */
function cardWidth(host) {
  const [first] = getComputedStyle(host).gridTemplateColumns.split(" ");
  return parseFloat(first) || 180;
}

/** As in the terminal, a latency of zero is an answer at the user's location. */
function latency(value) {
  return value === 0 ? "local" : seconds(value);
}
