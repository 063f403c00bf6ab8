// The cache of one city. Every cat and dog on the page is an answer of this rule.
//
// tests/it/browser/catch/truth.rs gives it the reads of the engine, and compares each answer.

class CityCache {
  /** `ttl` is in seconds. `copy` is `{ picture, storedAt }`, or null for an empty cache. */
  constructor(ttl, copy = null) {
    this.ttl = ttl;
    this.copy = copy;
  }

  /**
   * Answers a read `time` seconds after the change. `policy` is null if the city can reach Paris. Otherwise it decides
   * about a copy that has expired: "answer" (`stale_if_error`) or "refuse".
   */
  read(time, policy = null) {
    const answer = (picture, source) => ({ time, picture, source, copy: this.copy });
    if (this.copy && time < this.copy.storedAt + this.ttl) return answer(this.copy.picture, "memory");
    if (policy) return answer(policy === "answer" ? this.copy.picture : "none", "cut");
    this.copy = { picture: pictureInParis(time), storedAt: time };
    return answer(this.copy.picture, "paris");
  }
}

function pictureInParis(time) {
  return time < 0 ? "cat" : "dog";
}
