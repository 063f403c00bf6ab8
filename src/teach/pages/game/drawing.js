// Builds, scores, and serializes the player's prediction. A drawing is an array with one entry per
// second: the fraction of readers expected to see the dog. Share links embed it as a short code.

import { dogFraction } from "./formulas.js";
import { interpolate } from "./geometry.js";
import { MINUTE } from "./trial.js";

/** Length of the time axis, in seconds. */
export const SPAN = 120;

/** The base64url alphabet. A code quantizes every fourth second of a drawing to one digit. */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const HIGHEST_DIGIT = DIGITS.length - 1;
const SECONDS_PER_DIGIT = 4;
const CODE_LENGTH = SPAN / SECONDS_PER_DIGIT + 1;

/** Score penalty per percentage point of mean absolute error. */
const POINTS_PER_PERCENT = 3;

/** Samples `valueAt` once per second, from 0 through `SPAN`. */
export function eachSecond(valueAt) {
  return Array.from({ length: SPAN + 1 }, (_, time) => valueAt(time));
}

/** Returns the theoretical curve for `ttl`, which a perfect prediction would match. */
export function trueLine(ttl) {
  return eachSecond((time) => dogFraction(time, ttl));
}

/** Builds a drawing by interpolating linearly between evenly spaced samples. */
export function drawingThrough(fractions) {
  return eachSecond((time) => {
    const index = (time / SPAN) * (fractions.length - 1);
    return interpolate(fractions[Math.floor(index)], fractions[Math.ceil(index)], index % 1);
  });
}

/** Fills null entries by linear interpolation, extending the first and last values to the edges. */
export function withoutGaps(drawing) {
  return drawing.map((fraction, time) => {
    if (fraction !== null) return fraction;

    const before = drawing.findLastIndex((other, at) => at < time && other !== null);
    const after = drawing.findIndex((other, at) => at > time && other !== null);
    if (before < 0) return drawing[after];
    if (after < 0) return drawing[before];
    return interpolate(drawing[before], drawing[after], (time - before) / (after - before));
  });
}

export function encodeDrawing(drawing) {
  let code = "";
  for (let time = 0; time <= SPAN; time += SECONDS_PER_DIGIT) {
    code += DIGITS[Math.round(drawing[time] * HIGHEST_DIGIT)];
  }
  return code;
}

/** Parses a share link's code into a drawing. Returns null if the code is malformed. */
export function decodeDrawing(code) {
  const levels = [...code].map((digit) => DIGITS.indexOf(digit));
  if (levels.length !== CODE_LENGTH || levels.includes(-1)) return null;
  return drawingThrough(levels.map((level) => level / HIGHEST_DIGIT));
}

/** Scores a drawing from 0 to 100, where 100 matches the true curve for a one-minute TTL. */
export function scoreDrawing(drawing) {
  let totalError = 0;
  for (const [time, fraction] of drawing.entries()) {
    totalError += Math.abs(fraction - dogFraction(time, MINUTE));
  }
  const meanErrorPercent = (100 * totalError) / drawing.length;
  return Math.round(Math.max(0, 100 - POINTS_PER_PERCENT * meanErrorPercent));
}
