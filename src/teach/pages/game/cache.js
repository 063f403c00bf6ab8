// Models one city's read-through TTL cache, which decides whether a reader sees the cat (stale) or
// the dog (fresh). Paris is the origin.
//
// tests/browser/game/truth.test.js replays the engine's reads here and compares every response.

export class CityCache {
  /** Creates a cache with a TTL in seconds. `copy` is `{ picture, storedAt }`, or null if cold. */
  constructor(ttl, copy = null) {
    this.ttl = ttl;
    this.copy = copy;
  }

  /**
   * Serves a read `time` seconds after the write. Returns `{ time, picture, source, copy }`.
   *
   * `policy` is null while Paris is reachable. During a partition, "answer" serves an expired copy
   * (`stale_if_error`), and "refuse" fails the read instead.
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
