// Formatting of numbers and names, with the same rules as on the command line (src/report/text/format.rs).

/** Three significant digits. */
function three(value) {
  const magnitude = Math.floor(Math.log10(Math.max(Math.abs(value), 1e-9)));
  return trimmed(value, Math.min(Math.max(2 - magnitude, 0), 6));
}

/** At most `decimals` decimals, without trailing zeros. */
function trimmed(value, decimals) {
  const text = value.toFixed(decimals);
  return text.includes(".") ? text.replace(/0+$/, "").replace(/\.$/, "") : text;
}

/** Two significant digits and an exponent. */
function small(value) {
  return value.toExponential(1).replace("e+", "e");
}

/** Seconds in the best-fitting unit, such as 1.23 ms. */
function seconds(value) {
  const size = Math.abs(value);
  if (size === 0) return "0 s";
  if (size < 1e-3) return `${short(value * 1e6)} µs`;
  if (size < 1) return `${three(value * 1e3)} ms`;
  if (size < 120) return `${three(value)} s`;
  if (size < 7200) return `${three(value / 60)} min`;
  if (size < 172800) return `${three(value / 3600)} h`;
  return `${three(value / 86400)} days`;
}

/** A share in percent. Close to 100 %, keeps two digits of the difference to 100 %. */
function percent(value) {
  if (value > 0.999 && value < 1)
    return `${trimmed(value * 100, 1 - Math.floor(Math.log10((1 - value) * 100)))} %`;
  return `${short(value * 100)} %`;
}

/** A plain number. */
function short(value) {
  if (value === 0) return "0";
  if (Math.abs(value) < 9.95e-5) return small(value);
  return Math.abs(value) < 1e-3 ? trimmed(value, 5) : three(value);
}

/** An amount of money. */
function dollars(value) {
  return `${Math.abs(value) < 999.5 ? short(value) : grouped(value)} USD`;
}

/** A rate per second. */
function perSecond(value) {
  return `${short(value)} /s`;
}

/**
 * A value with half the width of its interval; with both ends if the interval is asymmetric; with a single bound for
 * shares of 0 % or 100 %.
 */
function withInterval(value, lo, hi, write) {
  if (lo === null || hi === null) return write(value);
  const rounding = 1e-12 * Math.abs(value);
  const [below, above] = [value - lo, hi - value].map((distance) =>
    distance > rounding ? distance : 0,
  );
  if (below === 0 && above === 0) return write(value);
  if (below === 0 && value === 0) return `0 (< ${write(hi)})`;
  if (above === 0 && value === 1) return `${write(value)} (> ${write(belowOne(lo))})`;
  if (!isSymmetric(value, [lo, hi], [below, above]))
    return `${write(value)} (${write(lo)} to ${write(hi)})`;
  return withOneUnit(
    write(value),
    write(Math.max(below, above)),
    (text, half) => `${text} ± ${half}`,
  );
}

/**
 * Whether ± describes the interval. Its sides may differ a little, but the wider one on both sides must not reach below
 * 0 or above 1 if the interval does not.
 */
function isSymmetric(value, [lo, hi], [below, above]) {
  const [narrow, wide] = [Math.min(below, above), Math.max(below, above)];
  const leavesRange = (lo >= 0 && value < wide) || (hi <= 1 && value + wide > 1);
  return wide <= 1.5 * narrow && !leavesRange;
}

/** A lower bound just below 1, rounded down to one digit of its distance from 1. */
function belowOne(bound) {
  const distance = 1 - bound;
  if (distance <= 0 || distance >= 0.001) return bound;
  const digit = 10 ** Math.floor(Math.log10(distance));
  return 1 - Math.ceil(distance / digit - 1e-6) * digit;
}

/** Joins two numbers and writes their unit once if it is the same. */
function withOneUnit(a, b, join) {
  const parts = (text) => [
    text.slice(0, text.lastIndexOf(" ")),
    text.slice(text.lastIndexOf(" ") + 1),
  ];
  if (!a.includes(" ") || !b.includes(" ") || parts(a)[1] !== parts(b)[1]) return join(a, b);
  return `${join(parts(a)[0], parts(b)[0])} ${parts(a)[1]}`;
}

/** An interval as text. */
function intervalInWords(value, lo, hi, write) {
  if (lo === null || hi === null) return "no interval";
  if (lo === hi) return "identical in every trial";
  if (value === 0 && lo === 0) return `none observed; below ${write(hi)} at 95 % confidence`;
  if (value === 1 && hi === 1)
    return `no exception observed; above ${write(lo)} at 95 % confidence`;
  return `95 % interval ${write(lo)} to ${write(hi)}`;
}

/** A count with its noun in the singular or plural. */
function counted(count, one, many = `${one}s`) {
  return `${count} ${count === 1 ? one : many}`;
}

/** A whole number with thousands separators. */
function grouped(value) {
  return value.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** A name as in the scenario, without the apostrophe that keeps spreadsheets from running it as a formula. */
function nameOf(cell) {
  return /^'[=+\-@\t\r']/.test(cell) ? cell.slice(1) : cell;
}

/** Truncates a text to `most` characters. */
function cut(text, most) {
  const characters = [...text];
  return characters.length <= most ? text : `${characters.slice(0, most - 1).join("")}…`;
}

/** The name of a group: its case, its namespace or both, whichever differs between groups. */
function groupName(group, groups) {
  const cases = new Set(groups.map((g) => g.case)).size > 1;
  const namespaces = new Set(groups.map((g) => g.namespace)).size > 1;
  const parts = [cases && group.case, (namespaces || !cases) && group.namespace].filter(Boolean);
  return parts.map(nameOf).join(" · ");
}
