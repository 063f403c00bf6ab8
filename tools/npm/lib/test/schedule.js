// Reproducibly picks each operation's location and delay, and the caches that other users warmed.
//
// A shared random stream would make these choices depend on test order. Instead, each choice hashes
// the seed, the key, and a per-key operation counter. The third operation on a key gets the same
// choices even if other tests are reordered, run concurrently, or exit early.
import { createHash } from "node:crypto";

/** Kept small so that users often revisit a city that has their key cached. */
const CITY_COUNT = 3;
/**
 * The probability of a pause of up to `LONG_PAUSE` seconds. All other operations run nearly back
 * to back, as they would within one request.
 */
const LONG_PAUSE_PROBABILITY = 0.2;
const LONG_PAUSE = 3;
const SHORT_PAUSE = 0.02;

/** Returns `key` through its first colon or slash, or "" if it has neither. */
const keyPrefix = (key) => /^[^:/]*[:/]/.exec(key)?.[0] ?? "";

export class Schedule {
  /** Per-key state: `name` (the hash input), `id`, operation `count`, and the user's `city`. */
  #keys = new Map();
  /** The number of randomly named keys seen so far, per prefix. */
  #randomKeys = new Map();
  #seed;
  #known;
  #knownPrefixes;

  /** Creates the schedule for `seed`. `known` is the baseline run's `keys()`. */
  constructor(seed, locations, known = []) {
    this.#seed = seed;
    this.#known = new Set(known.map((key) => JSON.stringify(key)));
    this.#knownPrefixes = new Set(
      known.map(([space, key]) => JSON.stringify([space, keyPrefix(key)])),
    );

    this.cities = locations
      .toSorted((a, b) => this.#draw("city", a) - this.#draw("city", b))
      .slice(0, CITY_COUNT);

    // Vary both probabilities by seed (swarm testing): different bugs need stationary or roaming
    // users, and warm or cold caches. The square root biases toward warm caches.
    this.moveProbability = 0.3 + 0.6 * this.#draw("moving");
    this.warmProbability = Math.sqrt(this.#draw("warming"));
  }

  /**
   * Schedules the next operation on `key`. Returns an `id` that's stable across runs, the `city`,
   * the preceding `pause` in seconds, and `readers`: the cities that cache the old value first if
   * the operation is an overwrite.
   */
  next(space, key) {
    const text = JSON.stringify([space, key]);
    if (!this.#keys.has(text)) {
      this.#keys.set(text, { ...this.#identify(space, key), count: 0, city: 0 });
    }
    const state = this.#keys.get(text);
    const number = state.count++;
    const draw = (...decision) => this.#draw(`${state.name} ${number}`, ...decision);

    if (draw("move") < this.moveProbability) {
      const distance = 1 + Math.floor(draw("to") * (this.cities.length - 1));
      state.city = (state.city + distance) % this.cities.length;
    }

    const maxPause = draw("long") < LONG_PAUSE_PROBABILITY ? LONG_PAUSE : SHORT_PAUSE;
    return {
      id: `${state.id} ${number}`,
      city: this.cities[state.city],
      pause: draw("pause") * maxPause,
      readers: this.cities.filter((city) => draw("reader", city) < this.warmProbability),
    };
  }

  /** Returns every `[space, key]` pair seen so far. */
  keys() {
    return [...this.#keys.keys()].map((text) => JSON.parse(text));
  }

  /**
   * Assigns a key a `{ name, id }` that identifies it across runs. A key missing from the baseline
   * run is probably random, so its `id` is ordinal, as in "the third new `session:` key". Parallel
   * tests can change that order, so `name`, which feeds the hash, uses only the prefix.
   */
  #identify(space, key) {
    const text = JSON.stringify([space, key]);
    if (this.#known.has(text)) return { name: text, id: text };

    const candidate = JSON.stringify([space, keyPrefix(key)]);
    const prefix = this.#knownPrefixes.has(candidate) ? candidate : JSON.stringify([space, ""]);
    const number = (this.#randomKeys.get(prefix) ?? 0) + 1;
    this.#randomKeys.set(prefix, number);
    return { name: `${prefix}#`, id: `${prefix}#${number}` };
  }

  /** Hashes the seed and `decision` to a uniform value in [0, 1). */
  #draw(...decision) {
    const hash = createHash("sha256").update(JSON.stringify([this.#seed, ...decision]));
    return hash.digest().readUInt32BE() / 2 ** 32;
  }
}
