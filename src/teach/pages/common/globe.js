// World map geometry: projection, coastlines, and great circles.

import { byId } from "./dom.js";

/** One degree, in radians. */
const DEGREE = Math.PI / 180;
/** Number of line segments used to approximate a great-circle arc. */
export const GREAT_CIRCLE_STEPS = 48;

/**
 * Projects a longitude and latitude in degrees to `[x, y]`, with y pointing up.
 *
 * Implements equations 9 to 11 of B. Šavrič, T. Patterson, and B. Jenny, "The Equal Earth map
 * projection," International Journal of Geographical Information Science 33(3), 2019.
 */
export function equalEarth(longitude, latitude) {
  const [a1, a2, a3, a4] = [1.340264, -0.081106, 0.000893, 0.003796];
  const m = Math.sqrt(3) / 2;

  const theta = Math.asin(m * Math.sin(latitude * DEGREE));
  const theta2 = theta * theta;
  const theta6 = theta ** 6;

  const y = theta * (a1 + a2 * theta2 + theta6 * (a3 + a4 * theta2));
  const slope = a1 + 3 * a2 * theta2 + theta6 * (7 * a3 + 9 * a4 * theta2);
  const x = (longitude * DEGREE * Math.cos(theta)) / (m * slope);
  return [x, y];
}

/** Returns the coastlines as polygon rings of `[longitude, latitude]` points. */
export function landRings() {
  const tenths = JSON.parse(byId("land-outline").textContent);
  return tenths.map((ring) => ring.map(([x, y]) => [x / 10, y / 10]));
}

/** Converts a location to a 3D unit vector. */
function sphereVector({ lon, lat }) {
  const radius = Math.cos(lat * DEGREE);
  return [radius * Math.cos(lon * DEGREE), radius * Math.sin(lon * DEGREE), Math.sin(lat * DEGREE)];
}

/**
 * Computes the great-circle arc between two locations by spherical linear interpolation. Returns
 * polylines of `[longitude, latitude]` points, split at the antimeridian.
 */
export function greatCircle(from, to) {
  const u = sphereVector(from);
  const v = sphereVector(to);
  const cosine = u[0] * v[0] + u[1] * v[1] + u[2] * v[2];
  const angle = Math.acos(Math.min(Math.max(cosine, -1), 1));
  if (angle < 1e-6) return [[from, to].map(({ lon, lat }) => [lon, lat])];

  const polylines = [[]];
  for (let step = 0; step <= GREAT_CIRCLE_STEPS; step += 1) {
    const fraction = step / GREAT_CIRCLE_STEPS;
    const startWeight = Math.sin((1 - fraction) * angle) / Math.sin(angle);
    const endWeight = Math.sin(fraction * angle) / Math.sin(angle);
    const [x, y, z] = u.map((_, axis) => startWeight * u[axis] + endWeight * v[axis]);
    const lon = Math.atan2(y, x) / DEGREE;
    const lat = Math.atan2(z, Math.hypot(x, y)) / DEGREE;

    const previous = polylines.at(-1).at(-1);
    if (previous && Math.abs(previous[0] - lon) > 180) polylines.push([]);
    polylines.at(-1).push([lon, lat]);
  }
  return polylines;
}
