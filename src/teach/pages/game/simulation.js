// Simulates the 1,000 readers. The engine loads in the background during the first scene. Until its
// results arrive, or if the page has no engine, the game falls back to the model in cache.js.

import { createEngine, engineParts } from "../engine/engine.js";
import { READERS } from "./chart.js";
import { SPAN } from "./drawing.js";
import { simulateReaderResponse } from "./formulas.js";
import { player } from "./stage.js";
import { MINUTE, PARIS, TOKYO } from "./trial.js";

/** Returns when a reader loads their picture, in seconds after the write. */
export function readerArrivalTime(index) {
  return ((index + 0.5) / READERS) * SPAN;
}

/**
 * Builds a CSV trace with one key per reader. Each key is written at time 0 and read once. The rest
 * of the scenario is in src/teach/playground/readers.toml.
 */
function readersTrace() {
  let writes = "";
  let reads = "";
  for (let index = 0; index < READERS; index += 1) {
    const ms = Math.round(1000 * readerArrivalTime(index));
    writes += `0,${PARIS},picture-${index},write\n`;
    reads += `${ms},${TOKYO},picture-${index},read\n`;
  }
  return `time,location,key,operation\n${writes}${reads}`;
}

/** Converts an engine read to the `CityCache.read` format. Nonzero latency means a cache miss. */
function parseEngineRead([version, latency]) {
  return {
    picture: version > 0 ? "dog" : "cat",
    source: latency > 0 ? "paris" : "memory",
  };
}

export const simulation = {
  engine: null,
  /** Maps each simulated TTL to its responses, indexed by reader. */
  answers: new Map(),
  isRunning: false,

  async load() {
    this.engine = createEngine(await engineParts({}));
    await this.follow();
  },

  /**
   * Simulates the 60 s TTL and the player's TTL unless they're cached, and fires `simulated`.
   * Slider moves during a run are coalesced, so only the latest TTL runs next.
   */
  async follow() {
    if (!this.engine || this.isRunning) return;
    this.isRunning = true;

    for (let ttl = this.missingTtl(); ttl !== undefined; ttl = this.missingTtl()) {
      const { reads } = await this.engine.ask({ request: "reads", ttl, trace: readersTrace() });
      if (!reads) {
        // The request failed (the server may have exited), so fall back to cache.js.
        this.engine = null;
        break;
      }
      this.answers.set(ttl, reads.map(parseEngineRead));
      dispatchEvent(new Event("simulated"));
    }
    this.isRunning = false;
  },

  /** Returns a TTL that a scene needs but that hasn't been simulated yet, if any. */
  missingTtl() {
    return [MINUTE, player.ttl].find((ttl) => !this.answers.has(ttl));
  },

  answerTo(index, ttl) {
    if (this.answers.has(ttl)) return this.answers.get(ttl)[index];
    return simulateReaderResponse(index, readerArrivalTime(index), ttl);
  },
};
