// Interpolation and 2D geometry helpers. Points are `[x, y]` pairs.

export function clamp(value, low, high) {
  return Math.min(Math.max(value, low), high);
}

/** Interpolates linearly, returning `from` at `t` = 0 and `to` at `t` = 1. */
export function interpolate(from, to, t) {
  return from + (to - from) * t;
}

function pointBetween(from, to, t) {
  return [interpolate(from[0], to[0], t), interpolate(from[1], to[1], t)];
}

/** Returns the point a fraction `t` along a polyline. Assumes roughly even vertex spacing. */
export function pointAlong(points, t) {
  const index = t * (points.length - 1);
  return pointBetween(points[Math.floor(index)], points[Math.ceil(index)], index % 1);
}

/**
 * Samples `count` points on a quadratic Bézier curve. `bend` is the control point's offset as a
 * fraction of the chord length. Positive values curve clockwise.
 */
export function arcPoints(from, to, bend, count) {
  const [middleX, middleY] = pointBetween(from, to, 0.5);
  const control = [middleX + (to[1] - from[1]) * bend, middleY - (to[0] - from[0]) * bend];

  const points = [];
  for (let index = 0; index < count; index += 1) {
    const t = index / (count - 1);
    const early = pointBetween(from, control, t);
    const late = pointBetween(control, to, t);
    points.push(pointBetween(early, late, t));
  }
  return points;
}

/** Formats a polyline as SVG path data. */
export function pathThrough(points) {
  if (points.length === 0) return "";
  const pairs = points.map(([x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`);
  return `M${pairs.join("L")}`;
}

/** Returns 1 or −1 depending on which side of line `ab` the point lies on, or 0 if collinear. */
function orientationSign(a, b, point) {
  return Math.sign((b[0] - a[0]) * (point[1] - a[1]) - (b[1] - a[1]) * (point[0] - a[0]));
}

/** Returns whether segment `ab` intersects the polyline `points`. */
export function crossesLine(a, b, points) {
  for (let index = 1; index < points.length; index += 1) {
    const c = points[index - 1];
    const d = points[index];
    if (
      orientationSign(a, b, c) !== orientationSign(a, b, d) &&
      orientationSign(c, d, a) !== orientationSign(c, d, b)
    )
      return true;
  }
  return false;
}
