// A schedule: where and when each operation happens, and which caches other users have filled.
//
// Each decision is a hash of the seed, the key, and the number of operations on this key so far. So it stays the same
// if tests run in another order, or if one of them ends early.
import { createHash } from "node:crypto";

/** With few cities, users often return to one that has cached their key. */
const CITIES = 3;
/** Most operations follow each other at once, as within a request; this share waits for up to `LONG_PAUSE` seconds. */
const LONG_PAUSES = 0.2;
const LONG_PAUSE = 3;
const SHORT_PAUSE = 0.02;

/** The text of a key up to its first colon or slash. */
const prefixOf = (key) => /^[^:/]*[:/]/.exec(key)?.[0] ?? "";

export class Schedule {
  /** For each key: its name in decisions, its number of operations, and the city of its user. */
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
    this.#knownPrefixes = new Set(known.map(([space, key]) => JSON.stringify([space, prefixOf(key)])));
    this.cities = locations.toSorted((a, b) => this.#draw("city", a) - this.#draw("city", b)).slice(0, CITIES);
    // Some bugs need users who stay, others users who move; some need full caches, which are more likely here, others
    // empty ones.
    this.moving = 0.3 + 0.6 * this.#draw("moving");
    this.warming = Math.sqrt(this.#draw("warming"));
  }

  /**
   * Decides about the next operation on a key. Returns `id`, which names the operation in all runs; its `city`; the
   * `pause` before it in seconds; and the cities of `readers` that cache the key before, if it is overwritten.
   */
  next(space, key) {
    const text = JSON.stringify([space, key]);
    if (!this.#keys.has(text)) this.#keys.set(text, { name: this.#name(space, key), count: 0, city: 0 });
    const state = this.#keys.get(text);
    const id = `${state.name} ${state.count++}`;
    if (this.#draw(id, "move") < this.moving) {
      state.city = (state.city + 1 + Math.floor(this.#draw(id, "to") * (this.cities.length - 1))) % this.cities.length;
    }
    const pause = this.#draw(id, "pause") * (this.#draw(id, "long") < LONG_PAUSES ? LONG_PAUSE : SHORT_PAUSE);
    const readers = this.cities.filter((city) => this.#draw(id, "reader", city) < this.warming);
    return { id, city: this.cities[state.city], pause, readers };
  }

  /** All pairs of space and key so far. */
  keys() {
    return [...this.#keys.keys()].map((text) => JSON.parse(text));
  }

  /** A key that the first run did not use probably has a random part, so it is named "the third new `session:` key". */
  #name(space, key) {
    if (this.#known.has(JSON.stringify([space, key]))) return JSON.stringify([space, key]);
    const own = JSON.stringify([space, prefixOf(key)]);
    const prefix = this.#knownPrefixes.has(own) ? own : JSON.stringify([space, ""]);
    this.#randomKeys.set(prefix, (this.#randomKeys.get(prefix) ?? 0) + 1);
    return `${prefix}#${this.#randomKeys.get(prefix)}`;
  }

  /** A number from 0 to below 1. */
  #draw(...decision) {
    return (
      createHash("sha256")
        .update(JSON.stringify([this.#seed, ...decision]))
        .digest()
        .readUInt32BE() /
      2 ** 32
    );
  }
}
