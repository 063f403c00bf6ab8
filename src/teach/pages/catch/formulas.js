// What readers see at any TTL: two formulas, and single readers. tests/browser/game/truth.test.js
// compares all three with the engine.
//
// A cache fetches, keeps the copy for T seconds, and then waits 1/λ for the next read. So it has
// one miss in 1 + λT reads (Jung, Berger and Balakrishnan, Modeling TTL-based Internet caches,
// INFOCOM 2003).

import { CityCache } from "./cache.js";

/** λ: reads per second in each city. */
const READ_RATE = 1;

/** The positions of the slider, in seconds. */
export const TTLS = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

/** The share of readers who see the dog `time` seconds after the change. */
export function shareOfDogs(time, ttl) {
  return 1 - (READ_RATE * Math.max(0, ttl - time)) / readsPerFetch(ttl);
}

/** One of this many readers waits for Paris, because their city has no valid copy. */
export function readsPerFetch(ttl) {
  return 1 + READ_RATE * ttl;
}

/**
 * A generator of numbers in [0, 1): Mulberry32 (T. Ettinger, public domain). It has a seed, so that
 * everybody in a class gets the same picture.
 */
export function randomNumbers(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Seconds until the next read of a city. */
function randomGap(random) {
  return -Math.log(1 - random()) / READ_RATE;
}

/** The answer to a reader. Each has a city of their own, so that a thousand show the mean. */
export function answerToReader(number, time, ttl) {
  const random = randomNumbers(number * 7919 + 17);

  // The change does not wait for caches: it falls anywhere in the cycle of fetches.
  const cycle = ttl + 1 / READ_RATE;
  const storedAt = -(3 + random()) * cycle;
  const cache = new CityCache(ttl, { picture: "cat", storedAt });

  for (let at = storedAt + randomGap(random); at < time; at += randomGap(random)) {
    cache.read(at);
  }
  return cache.read(time);
}
