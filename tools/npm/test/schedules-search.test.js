// Schedules, search and shrinking, on made-up suites whose cause of failure is known.
import assert from "node:assert/strict";
import { test } from "node:test";
import { report } from "../lib/test/report.js";
import { Schedule } from "../lib/test/schedule.js";
import { search } from "../lib/test/search.js";
import { shrink } from "../lib/test/shrink.js";

const IDS = Array.from({ length: 32 }, (_, at) => at);

test("decisions depend neither on the order of other keys nor on random names", () => {
  const known = [
    ["kv", "a"],
    ["kv", "b"],
    ["kv", "session:first"],
  ];
  const decisions = (seed, keys, wanted) => {
    const schedule = new Schedule(seed, ["CDG", "NRT", "SYD", "GRU"], known);
    return keys.map((key) => schedule.next("kv", key)).filter((_, at) => keys[at] === wanted);
  };

  assert.deepEqual(decisions(1, ["b", "a", "x", "a"], "a"), decisions(1, ["a", "a"], "a"));
  assert.deepEqual(
    decisions(1, ["x", "session:q"], "session:q"),
    decisions(1, ["session:r"], "session:r"),
  );
  assert.notDeepEqual(decisions(1, ["a", "a"], "a"), decisions(2, ["a", "a"], "a"));
});

test("shrinking finds exactly the reads that a failure needs, within its limit", async () => {
  let runs;
  function shrunk(needed, limit) {
    runs = 0;
    function attempt(ids) {
      runs++;
      const fails = needed.every((id) => ids.includes(id));
      return fails ? ids : undefined;
    }
    return shrink(IDS, attempt, limit);
  }
  // Bisection: at most two runs for each of the five halvings.
  for (const id of IDS) assert.deepEqual(await shrunk([id], 10), { ids: [id], isMinimal: true });
  assert.deepEqual(await shrunk([3, 17, 30], 1000), { ids: [3, 17, 30], isMinimal: true });

  assert.equal((await shrunk([3, 17, 30], 5)).isMinimal, false);
  assert.equal(runs, 5);
});

test("a failure that does not repeat, or needs no stale read, is no finding", async () => {
  /** @type {[Function, RegExp][]} */
  const cases = [
    [(run) => run === 1, /passed when it ran again/],
    [(run) => run > 0, /also without stale/],
  ];
  for (const [fails, message] of cases) {
    let runs = 0;
    const run = ({ allowed = IDS }) => ({
      failed: fails(runs++),
      operations: 1,
      output: "",
      staleReads: allowed.map((id) => ({ id })),
    });
    const result = await search({ run, seeds: [1, 2], hasTime: () => true, progress() {} });

    const { code, lines } = report(result, { folder: undefined, repeat: undefined });
    assert.equal(code, 3);
    assert.match(lines.join("\n"), message);
  }
});
