// A schedule: where and when each operation happens, and which caches other users have filled.
//
// Each decision is a hash of the seed, the key, and the number of operations on this key so far. So
// it stays the same if tests run in another order or at the same time, or if one of them ends
// early.
import { createHash } from "node:crypto";

/** With few cities, users often return to one that has cached their key. */
const CITIES = 3;
/**
 * Most operations follow each other at once, as within a request; this share waits for up to
 * `LONG_PAUSE` seconds.
 */
const LONG_PAUSES = 0.2;
const LONG_PAUSE = 3;
const SHORT_PAUSE = 0.02;

/** The text of a key up to its first colon or slash. */
const prefixOf = (key) => /^[^:/]*[:/]/.exec(key)?.[0] ?? "";

export class Schedule {
  /**
   * For each key: its `name` in decisions, its `id`, its number of operations, and the city of its
   * user.
   */
  #keys = new Map();
  /** For each prefix, the number of its random keys so far. */
  #randomKeys = new Map();
  #seed;
  #known;
  #knownPrefixes;

  /** `known` is `keys()` of the first run. */
  constructor(seed, locations, known = []) {
    this.#seed = seed;
    this.#known = new Set(known.map((key) => JSON.stringify(key)));
    this.#knownPrefixes = new Set(
      known.map(([space, key]) => JSON.stringify([space, prefixOf(key)])),
    );

    this.cities = locations
      .toSorted((a, b) => this.#draw("city", a) - this.#draw("city", b))
      .slice(0, CITIES);

    // Some bugs need users who stay, others users who move; some need full caches, which are more
    // likely here, others empty ones.
    this.moving = 0.3 + 0.6 * this.#draw("moving");
    this.warming = Math.sqrt(this.#draw("warming"));
  }

  /**
   * Decides about the next operation on a key. Returns `id`, which names the operation in all runs;
   * its `city`; the `pause` before it in seconds; and the cities of `readers` that cache the key
   * before, if it is overwritten.
   */
  next(space, key) {
    const text = JSON.stringify([space, key]);
    if (!this.#keys.has(text)) {
      this.#keys.set(text, { ...this.#identify(space, key), count: 0, city: 0 });
    }
    const state = this.#keys.get(text);
    const number = state.count++;
    const draw = (...decision) => this.#draw(`${state.name} ${number}`, ...decision);

    if (draw("move") < this.moving) {
      const distance = 1 + Math.floor(draw("to") * (this.cities.length - 1));
      state.city = (state.city + distance) % this.cities.length;
    }

    const longest = draw("long") < LONG_PAUSES ? LONG_PAUSE : SHORT_PAUSE;
    return {
      id: `${state.id} ${number}`,
      city: this.cities[state.city],
      pause: draw("pause") * longest,
      readers: this.cities.filter((city) => draw("reader", city) < this.warming),
    };
  }

  /** All pairs of space and key so far. */
  keys() {
    return [...this.#keys.keys()].map((text) => JSON.parse(text));
  }

  /**
   * Returns `{ name, id }`. A key that the first run did not use probably has a random part. Its id
   * is "the third new `session:` key". Parallel tests can change this order, so decisions use only
   * the prefix as its name.
   */
  #identify(space, key) {
    const text = JSON.stringify([space, key]);
    if (this.#known.has(text)) return { name: text, id: text };

    const own = JSON.stringify([space, prefixOf(key)]);
    const prefix = this.#knownPrefixes.has(own) ? own : JSON.stringify([space, ""]);
    const number = (this.#randomKeys.get(prefix) ?? 0) + 1;
    this.#randomKeys.set(prefix, number);
    return { name: `${prefix}#`, id: `${prefix}#${number}` };
  }

  /** A number from 0 to below 1. */
  #draw(...decision) {
    const hash = createHash("sha256").update(JSON.stringify([this.#seed, ...decision]));
    return hash.digest().readUInt32BE() / 2 ** 32;
  }
}
