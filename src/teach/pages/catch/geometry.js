// Numbers and points `[x, y]`.

export function clamp(value, low, high) {
  return Math.min(Math.max(value, low), high);
}

/** `from` for a part of 0, and `to` for a part of 1. */
export function interpolate(from, to, part) {
  return from + (to - from) * part;
}

function pointBetween(from, to, part) {
  return [interpolate(from[0], to[0], part), interpolate(from[1], to[1], part)];
}

/** The point at a part of a line through points of about equal distance. */
export function pointAlong(points, part) {
  const index = part * (points.length - 1);
  return pointBetween(points[Math.floor(index)], points[Math.ceil(index)], index % 1);
}

/** `count` points on a quadratic Bézier curve. `bend` is a part of its length, clockwise. */
export function arcPoints(from, to, bend, count) {
  const [middleX, middleY] = pointBetween(from, to, 0.5);
  const control = [middleX + (to[1] - from[1]) * bend, middleY - (to[0] - from[0]) * bend];

  const points = [];
  for (let index = 0; index < count; index += 1) {
    const part = index / (count - 1);
    const early = pointBetween(from, control, part);
    const late = pointBetween(control, to, part);
    points.push(pointBetween(early, late, part));
  }
  return points;
}

/** The SVG path through points. */
export function pathThrough(points) {
  if (points.length === 0) return "";
  const pairs = points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`);
  return `M${pairs.join("L")}`;
}

/** On which side of the line from `a` to `b` a point is: 1, −1, or 0 on the line. */
function sideOf(a, b, point) {
  return Math.sign((b[0] - a[0]) * (point[1] - a[1]) - (b[1] - a[1]) * (point[0] - a[0]));
}

/** Whether the segment from `a` to `b` crosses a line through points. */
export function crossesLine(a, b, points) {
  for (let index = 1; index < points.length; index += 1) {
    const c = points[index - 1];
    const d = points[index];
    if (sideOf(a, b, c) !== sideOf(a, b, d) && sideOf(c, d, a) !== sideOf(c, d, b)) return true;
  }
  return false;
}
