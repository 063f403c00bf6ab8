// Predicts what readers see at any TTL without running the engine, using two closed-form formulas
// and a per-reader simulation. tests/browser/game/truth.test.js checks them against the engine.
//
// A TTL cache is a renewal process: it fetches, serves hits for T seconds, and then waits 1/λ on
// average for the next read. The miss ratio is 1 / (1 + λT), or 1 in 61 for λ = 1/s and T = 60 s
// (Jung, Berger, and Balakrishnan, "Modeling TTL-based Internet Caches," INFOCOM 2003).

import { CityCache } from "./cache.js";

/** λ: reads per second in each city. */
const READ_RATE = 1;

/** TTL slider stops, in seconds. */
export const TTLS = [0, 1, 2, 5, 10, 20, 30, 45, 60, 90, 120];

/** Returns the expected fraction of readers who see the dog `time` seconds after the write. */
export function dogFraction(time, ttl) {
  return 1 - (READ_RATE * Math.max(0, ttl - time)) / readsPerFetch(ttl);
}

/** Returns the mean number of reads per cache miss. Only a miss has to wait for Paris. */
export function readsPerFetch(ttl) {
  return 1 + READ_RATE * ttl;
}

/**
 * Creates a Mulberry32 PRNG (T. Ettinger, public domain) that yields numbers in [0, 1). Seeding it
 * gives every student in a class the same chart.
 */
export function seededRandom(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Samples an exponential interarrival time for a city's reads, in seconds. */
function randomGap(random) {
  return -Math.log(1 - random()) / READ_RATE;
}

/** Simulates one reader's read. Readers get independent caches, so together they show the mean. */
export function simulateReaderResponse(readerId, time, ttl) {
  const random = seededRandom(readerId * 7919 + 17);

  // Randomize the phase, since the write can land anywhere in the cache's refresh cycle.
  const cycle = ttl + 1 / READ_RATE;
  const storedAt = -(3 + random()) * cycle;
  const cache = new CityCache(ttl, { picture: "cat", storedAt });

  for (let at = storedAt + randomGap(random); at < time; at += randomGap(random)) {
    cache.read(at);
  }
  return cache.read(time);
}
