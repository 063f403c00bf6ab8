// Times, counts and names as text, for what a page shows while it moves. The metrics of a run come
// worded from the engine. The rules are those of src/report/text/numbers.rs.

/** Rounds to two significant digits, or three from 100 on. */
function rounded(value) {
  return Number(value.toPrecision(Math.abs(value) >= 100 ? 3 : 2));
}

/** At most `decimals` decimals, without trailing zeros. */
export function trimmed(value, decimals) {
  const text = value.toFixed(decimals);
  return text.includes(".") ? text.replace(/0+$/, "").replace(/\.$/, "") : text;
}

/** Seconds in the best-fitting unit, such as 4.8 ms. */
export function seconds(value) {
  const size = Math.abs(value);
  if (size === 0) return "0 s";
  if (size < 1e-4) return "<0.1 ms";
  if (size < 0.9995) return `${rounded(value * 1e3)} ms`;
  if (size < 600) return `${rounded(value)} s`;
  if (size < 7200) return `${rounded(value / 60)} min`;
  if (size < 172800) return `${rounded(value / 3600)} h`;
  return `${rounded(value / 86400)} days`;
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
