// The cache of one city. Every cat and dog on the page is an answer of this rule.
//
// tests/browser/game/truth.test.js gives it the reads of the engine, and compares each answer.

export class CityCache {
  /** `ttl` is in seconds. `copy` is `{ picture, storedAt }`, or null for an empty cache. */
  constructor(ttl, copy = null) {
    this.ttl = ttl;
    this.copy = copy;
  }

  /**
   * Answers a read `time` seconds after the change, with `{ time, picture, source, copy }`.
   *
   * `policy` is null if the city can reach Paris. Otherwise it decides about a copy that has
   * expired: "answer" (`stale_if_error`) or "refuse".
   */
  read(time, policy = null) {
    const { copy } = this;
    if (copy && time < copy.storedAt + this.ttl) {
      return { time, picture: copy.picture, source: "memory", copy };
    }
    if (policy === "answer") return { time, picture: copy.picture, source: "cut", copy };
    if (policy === "refuse") return { time, picture: "none", source: "cut", copy };

    this.copy = { picture: pictureInParis(time), storedAt: time };
    return { time, picture: this.copy.picture, source: "paris", copy: this.copy };
  }
}

export function pictureInParis(time) {
  return time < 0 ? "cat" : "dog";
}
