// A drawing: the share of dogs that the player expects, for each second of the chart. A link carries it.

/** Seconds on the chart. */
const SPAN = 120;

/** A code has a digit for every fourth second, with 64 levels. */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const CODE_LENGTH = 31;

function clamp(value, low, high) {
  return Math.min(Math.max(value, low), high);
}

/** The values of a function of time, for each second. */
function eachSecond(share) {
  return Array.from({ length: SPAN + 1 }, (_, time) => share(time));
}

/** The drawing that joins shares at equal distances. */
function drawingThrough(shares) {
  return eachSecond((time) => {
    const place = (time / SPAN) * (shares.length - 1);
    const before = Math.min(Math.floor(place), shares.length - 2);
    return shares[before] + (shares[before + 1] - shares[before]) * (place - before);
  });
}

/** Fills the seconds that are null: straight between two strokes, level at both ends. */
function withoutGaps(drawing) {
  return drawing.map((share, time) => {
    if (share !== null) return share;
    const before = drawing.findLastIndex((other, at) => at < time && other !== null);
    const after = drawing.findIndex((other, at) => at > time && other !== null);
    if (before < 0 || after < 0) return drawing[Math.max(before, after)];
    return drawing[before] + ((drawing[after] - drawing[before]) * (time - before)) / (after - before);
  });
}

function codeOf(drawing) {
  const step = SPAN / (CODE_LENGTH - 1);
  return Array.from({ length: CODE_LENGTH }, (_, at) => DIGITS[Math.round(drawing[at * step] * 63)]).join("");
}

/** The drawing of a code; null if it is damaged. */
function drawingOf(code = "") {
  const shares = [...code].map((digit) => DIGITS.indexOf(digit) / 63);
  return shares.length === CODE_LENGTH && shares.every((share) => share >= 0) ? drawingThrough(shares) : null;
}

/** 100 for the true line. Each percentage point of mean distance costs three points. */
function pointsOf(drawing) {
  const distance = drawing.reduce((sum, share, time) => sum + Math.abs(share - shareOfDogs(time, MINUTE)), 0);
  return Math.round(clamp(100 - (300 * distance) / drawing.length, 0, 100));
}
