// The thousand readers as the engine simulates them. It loads behind the first scene. Until it has
// answered, and in a page without an engine, the rule in cache.js answers.

import { createEngine, engineParts } from "../engine/engine.js";
import { READERS } from "./chart.js";
import { SPAN } from "./drawing.js";
import { answerToReader } from "./formulas.js";
import { player } from "./stage.js";
import { MINUTE, PARIS, TOKYO } from "./trial.js";

/** Seconds after the change at which a reader looks. */
export function timeOfReader(number) {
  return ((number + 0.5) / READERS) * SPAN;
}

/**
 * All pictures change at once, and each reader looks at their own. src/teach/playground/readers.toml has
 * the rest of the scenario.
 */
function readersTrace() {
  let changes = "";
  let reads = "";
  for (let number = 0; number < READERS; number += 1) {
    const ms = Math.round(1000 * timeOfReader(number));
    changes += `0,${PARIS},picture-${number},write\n`;
    reads += `${ms},${TOKYO},picture-${number},read\n`;
  }
  return `time,location,key,operation\n${changes}${reads}`;
}

/** A read of the engine in the form of `CityCache.read`. Only the way to Paris takes time. */
function answerOfEngine([version, latency]) {
  return {
    picture: version > 0 ? "dog" : "cat",
    source: latency > 0 ? "paris" : "memory",
  };
}

export const simulation = {
  engine: null,
  /** By TTL, the answer to each reader. */
  answers: new Map(),
  isRunning: false,

  async load() {
    this.engine = createEngine(await engineParts({}));
    await this.follow();
  },

  /**
   * Simulates the TTL of the player, and announces the answers. While the slider moves, only its
   * last position counts.
   */
  async follow() {
    if (!this.engine || this.isRunning) return;
    this.isRunning = true;

    for (let ttl = this.missingTtl(); ttl !== undefined; ttl = this.missingTtl()) {
      const { reads } = await this.engine.ask({ request: "reads", ttl, trace: readersTrace() });
      if (!reads) {
        // For example, the server has ended. The rule continues.
        this.engine = null;
        break;
      }
      this.answers.set(ttl, reads.map(answerOfEngine));
      dispatchEvent(new Event("simulated"));
    }
    this.isRunning = false;
  },

  /** A TTL that a scene shows, and that the engine has not simulated. */
  missingTtl() {
    return [MINUTE, player.ttl].find((ttl) => !this.answers.has(ttl));
  },

  answerTo(number, ttl) {
    if (this.answers.has(ttl)) return this.answers.get(ttl)[number];
    return answerToReader(number, timeOfReader(number), ttl);
  },
};
