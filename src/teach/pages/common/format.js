// Times, counts and names as text, for what a page shows while it moves. The metrics of a run come
// worded from the engine. The rules are those of src/report/text/format.rs.

/** Three significant digits. */
function three(value) {
  const magnitude = Math.floor(Math.log10(Math.max(Math.abs(value), 1e-9)));
  return trimmed(value, Math.min(Math.max(2 - magnitude, 0), 6));
}

/** At most `decimals` decimals, without trailing zeros. */
export function trimmed(value, decimals) {
  const text = value.toFixed(decimals);
  return text.includes(".") ? text.replace(/0+$/, "").replace(/\.$/, "") : text;
}

/** Two significant digits and an exponent. */
function small(value) {
  return value.toExponential(1).replace("e+", "e");
}

/** Seconds in the best-fitting unit, such as 1.23 ms. */
export function seconds(value) {
  const size = Math.abs(value);
  if (size === 0) return "0 s";
  if (size < 1e-3) return `${short(value * 1e6)} µs`;
  if (size < 1) return `${three(value * 1e3)} ms`;
  if (size < 120) return `${three(value)} s`;
  if (size < 7200) return `${three(value / 60)} min`;
  if (size < 172800) return `${three(value / 3600)} h`;
  return `${three(value / 86400)} days`;
}

/** A plain number. */
export function short(value) {
  if (value === 0) return "0";
  if (Math.abs(value) < 9.95e-5) return small(value);
  return Math.abs(value) < 1e-3 ? trimmed(value, 5) : three(value);
}

/** A count with its noun in the singular or plural. */
export function counted(count, one, many = `${one}s`) {
  return `${count} ${count === 1 ? one : many}`;
}

/** Truncates a text to `most` characters. */
export function cut(text, most) {
  const characters = [...text];
  return characters.length <= most ? text : `${characters.slice(0, most - 1).join("")}…`;
}
