// Isolates keys from each other. A timeline is the simulated history of one key or list prefix. It
// runs in its own server session, so other keys can't disturb its clock or random number stream.
import { Store } from "./http.js";

/** Stays well under 256, the limit above which the server silently evicts sessions. */
const MAX_SESSIONS = 128;
/** Seconds between writes to a key. Workers KV allows one write per key per second. */
export const WRITE_INTERVAL = 1.001;

/** An LRU cache of server sessions, one per timeline. */
export class Sessions {
  #url;
  #started = 0;
  /** Maps timelines to their live sessions, least recently used first. */
  #stores = new Map();

  constructor(url) {
    this.#url = url;
  }

  /**
   * Returns the store for `timeline`. On a miss, rebuilds it by replaying `steps` in a new session.
   * The manual clock makes the replay deterministic.
   */
  async open(timeline, steps) {
    let store = this.#stores.get(timeline);
    if (!store) {
      await this.#makeRoom();
      store = new Store(this.#url, `timeline-${this.#started++}`);
      for (const step of steps) await step(store);
    }

    this.#stores.delete(timeline);
    this.#stores.set(timeline, store);
    return store;
  }

  async #makeRoom() {
    if (this.#stores.size < MAX_SESSIONS) return;

    const [[timeline, store]] = this.#stores;
    this.#stores.delete(timeline);
    await store.control("POST", "reset");
  }
}

export class Timeline {
  /** This timeline's offset into the change log in `Stores`. */
  seen = 0;
  #sessions;
  /** The replay log: one `(store) => ...` callback per action that changed the session. */
  #steps = [];
  /** The time at which each key's last write finished. */
  #written = new Map();
  /** The earliest time each key can expire, or Infinity if it has no TTL. */
  #expiries = new Map();

  constructor(sessions) {
    this.#sessions = sessions;
  }

  isEmpty() {
    return this.#steps.length === 0;
  }

  hasWritten(key) {
    return this.#written.has(key);
  }

  /** Sends a request, from `city` if given, and records it for replay. */
  send(request, city) {
    return this.#step((store) => store.send(request, city));
  }

  async advance(seconds) {
    if (seconds > 0) await this.#step((store) => store.advance(seconds));
  }

  /**
   * Waits out the per-key rate limit, sends the write, and returns the response. The write comes
   * from `parseWrite` or `parseRestWrites`.
   */
  async write({ key, request, ttl }, city) {
    if (this.#written.has(key)) {
      const earliest = this.#written.get(key) + WRITE_INTERVAL;
      await this.advance(earliest - (await this.#now()));
    }

    const startTime = await this.#now();
    const response = await this.send(request, city);
    this.#written.set(key, await this.#now());
    if (response.status === 200) this.#expiries.set(key, startTime + (ttl ?? Infinity));
    return response;
  }

  /**
   * Returns the keys that may have expired on this timeline. They can still be live in the current
   * store, whose clock doesn't include pauses or latency.
   */
  async expiredKeys() {
    const now = await this.#now();
    const expired = new Set();
    for (const [key, expiry] of this.#expiries) {
      if (expiry <= now) expired.add(key);
    }
    return expired;
  }

  /** Queries a read-only control endpoint for this timeline's session. */
  async query(path) {
    const store = await this.#sessions.open(this, this.#steps);
    return store.control("GET", path);
  }

  async #now() {
    return (await this.query("clock")).now;
  }

  async #step(step) {
    const store = await this.#sessions.open(this, this.#steps);
    this.#steps.push(step);
    return step(store);
  }
}
