// The simulated past of one key or one list. Each has a session of its own, so operations on other
// keys change neither its clock nor its random numbers.
import { Store } from "./http.js";

/** The server ends sessions without a word beyond 256. */
const MAX_SESSIONS = 128;
/** Workers KV accepts one write per second for each key. */
export const WRITE_INTERVAL = 1.001;

/** The sessions of a server. A timeline loses its session if many others were used since. */
export class Sessions {
  #url;
  #started = 0;
  /** The store of each timeline that has one, the least recently used first. */
  #stores = new Map();

  constructor(url) {
    this.#url = url;
  }

  /**
   * The store of a timeline. A new store first gets `steps`: with a manual clock, they restore the
   * same state.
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
  /** The number of changes of the whole store that it has seen. */
  seen = 0;
  #sessions;
  /** Everything that has changed its session, as functions of the store. */
  #steps = [];
  /** For each key, when its last write ended. */
  #written = new Map();
  /** For each key whose value expires, the earliest time at which it can. */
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

  /** Sends a request, which enters at `city` if that is given. */
  send(request, city) {
    return this.#step((store) => store.send(request, city));
  }

  async advance(seconds) {
    if (seconds > 0) await this.#step((store) => store.advance(seconds));
  }

  /**
   * Sends a write of `writeOf` or `restWritesOf`, as soon as its key accepts one. Resolves to the
   * answer.
   */
  async write({ key, request, ttl }, city) {
    if (this.#written.has(key)) {
      const earliest = this.#written.get(key) + WRITE_INTERVAL;
      await this.advance(earliest - (await this.#now()));
    }

    const begun = await this.#now();
    const answer = await this.send(request, city);
    this.#written.set(key, await this.#now());
    if (answer.status === 200) this.#expiries.set(key, begun + (ttl ?? Infinity));
    return answer;
  }

  /**
   * The keys whose values may have expired. Pauses and delays move only this clock, so they can
   * still be current.
   */
  async expiredKeys() {
    const now = await this.#now();
    const expired = new Set();
    for (const [key, expiry] of this.#expiries) {
      if (expiry <= now) expired.add(key);
    }
    return expired;
  }

  /** Asks the server about the session, without changing it. */
  async ask(path) {
    const store = await this.#sessions.open(this, this.#steps);
    return store.control("GET", path);
  }

  async #now() {
    return (await this.ask("clock")).now;
  }

  async #step(step) {
    const store = await this.#sessions.open(this, this.#steps);
    this.#steps.push(step);
    return step(store);
  }
}
