// Formats durations, counts, and names for live UI updates, matching src/report/text/numbers.rs.
// Run metrics don't need this because the engine sends them preformatted.

/** Rounds to two significant digits, or three if the magnitude is at least 100. */
function roundSignificant(value) {
  return Number(value.toPrecision(Math.abs(value) >= 100 ? 3 : 2));
}

/** Formats `value` to `decimals` decimal places and strips trailing zeros. */
export function trimmed(value, decimals) {
  const text = value.toFixed(decimals);
  return text.includes(".") ? text.replace(/0+$/, "").replace(/\.$/, "") : text;
}

/** Formats a duration in a readable unit. For example, 0.0048 seconds becomes "4.8 ms". */
export function seconds(value) {
  const magnitude = Math.abs(value);
  if (magnitude === 0) return "0 s";
  if (magnitude < 1e-4) return "<0.1 ms";
  if (magnitude < 0.9995) return `${roundSignificant(value * 1e3)} ms`;
  if (magnitude < 600) return `${roundSignificant(value)} s`;
  if (magnitude < 7200) return `${roundSignificant(value / 60)} min`;
  if (magnitude < 172800) return `${roundSignificant(value / 3600)} h`;
  return `${roundSignificant(value / 86400)} days`;
}

/** Formats a count and pluralizes its noun: "1 second", "2 seconds". */
export function counted(count, singular, plural = `${singular}s`) {
  return `${count} ${count === 1 ? singular : plural}`;
}

/** Truncates `text` to `maxLength` code points, including the ellipsis. */
export function cut(text, maxLength) {
  const characters = [...text];
  return characters.length <= maxLength ? text : `${characters.slice(0, maxLength - 1).join("")}…`;
}
