// The thousand readers as the engine simulates them. It loads behind the first scene. Until it has answered, and in a page
// without an engine, the rule in cache.js answers.

/** Seconds after the change at which a reader looks. */
function timeOfReader(number) {
  return ((number + 0.5) / READERS) * SPAN;
}

/** All pictures change at once, and each reader looks at their own. src/playground/readers.toml has the rest. */
function readersTrace() {
  const rows = (row) => Array.from({ length: READERS }, (_, number) => `${row(number)}\n`).join("");
  const changes = rows((number) => `0,${PARIS},picture-${number},write`);
  const reads = rows((number) => `${Math.round(1000 * timeOfReader(number))},${TOKYO},picture-${number},read`);
  return `time,location,key,operation\n${changes}${reads}`;
}

const simulation = {
  engine: null,
  /** By TTL, the answer to each reader. */
  answers: new Map(),
  isRunning: false,

  async load() {
    this.engine = createEngine(await engineParts({}));
    await this.follow();
  },

  /** Simulates the TTL of the player, and announces the answers. While the slider moves, only its last position counts. */
  async follow() {
    if (!this.engine || this.isRunning) return;
    this.isRunning = true;
    let ttl;
    while ((ttl = [MINUTE, player.ttl].find((wanted) => !this.answers.has(wanted))) !== undefined) {
      const { reads } = await this.engine.ask({ request: "reads", ttl, trace: readersTrace() });
      // For example, the server has ended. The rule continues.
      if (!reads) return;
      const answer = ([version, latency]) => ({ picture: version ? "dog" : "cat", source: latency ? "paris" : "memory" });
      this.answers.set(ttl, reads.map(answer));
      dispatchEvent(new Event("simulated"));
    }
    this.isRunning = false;
  },

  answerTo(number, ttl) {
    return this.answers.get(ttl)?.[number] ?? answerToReader(number, timeOfReader(number), ttl);
  },
};
