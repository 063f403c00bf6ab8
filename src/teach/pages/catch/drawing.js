// A drawing: the share of dogs that the player expects, for each second of the chart. A link
// carries it as a code.

import { shareOfDogs } from "./formulas.js";
import { interpolate } from "./geometry.js";
import { MINUTE } from "./trial.js";

/** Seconds on the chart. */
export const SPAN = 120;

/** A code has a digit for every fourth second, with 64 levels. */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const HIGHEST_DIGIT = DIGITS.length - 1;
const SECONDS_PER_DIGIT = 4;
const CODE_LENGTH = SPAN / SECONDS_PER_DIGIT + 1;

/** What a percentage point of mean distance from the true line costs. */
const POINTS_PER_PERCENT = 3;

/** The values of a function of time, for each second. */
export function eachSecond(share) {
  return Array.from({ length: SPAN + 1 }, (_, time) => share(time));
}

/** The drawing without any error. */
export function trueLine(ttl) {
  return eachSecond((time) => shareOfDogs(time, ttl));
}

/** The drawing that joins shares at equal distances. */
export function drawingThrough(shares) {
  return eachSecond((time) => {
    const index = (time / SPAN) * (shares.length - 1);
    return interpolate(shares[Math.floor(index)], shares[Math.ceil(index)], index % 1);
  });
}

/** Fills the seconds that are null: straight between two strokes, level at both ends. */
export function withoutGaps(drawing) {
  return drawing.map((share, time) => {
    if (share !== null) return share;

    const before = drawing.findLastIndex((other, at) => at < time && other !== null);
    const after = drawing.findIndex((other, at) => at > time && other !== null);
    if (before < 0) return drawing[after];
    if (after < 0) return drawing[before];
    return interpolate(drawing[before], drawing[after], (time - before) / (after - before));
  });
}

export function codeOf(drawing) {
  let code = "";
  for (let time = 0; time <= SPAN; time += SECONDS_PER_DIGIT) {
    code += DIGITS[Math.round(drawing[time] * HIGHEST_DIGIT)];
  }
  return code;
}

/** The drawing of a code; null if it is damaged. */
export function drawingOf(code) {
  const levels = [...code].map((digit) => DIGITS.indexOf(digit));
  if (levels.length !== CODE_LENGTH || levels.includes(-1)) return null;
  return drawingThrough(levels.map((level) => level / HIGHEST_DIGIT));
}

/** From 0 to 100, for the true line. */
export function pointsOf(drawing) {
  let distance = 0;
  for (const [time, share] of drawing.entries()) {
    distance += Math.abs(share - shareOfDogs(time, MINUTE));
  }
  const meanInPercent = (100 * distance) / drawing.length;
  return Math.round(Math.max(0, 100 - POINTS_PER_PERCENT * meanInPercent));
}
