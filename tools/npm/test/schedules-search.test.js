// Tests scheduling, search, and shrinking against fake suites with known failure causes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { report } from "../lib/test/report.js";
import { Schedule } from "../lib/test/schedule.js";
import { search } from "../lib/test/search.js";
import { shrink } from "../lib/test/shrink.js";

const IDS = Array.from({ length: 32 }, (_, index) => index);

test("schedules ignore key order and random key names", () => {
  const known = [
    ["kv", "a"],
    ["kv", "b"],
    ["kv", "session:first"],
  ];
  const decisions = (seed, keys, targetKey) => {
    const schedule = new Schedule(seed, ["CDG", "NRT", "SYD", "GRU"], known);
    return keys
      .map((key) => schedule.next("kv", key))
      .filter((_, index) => keys[index] === targetKey);
  };

  assert.deepEqual(decisions(1, ["b", "a", "x", "a"], "a"), decisions(1, ["a", "a"], "a"));
  assert.deepEqual(
    decisions(1, ["x", "session:q"], "session:q"),
    decisions(1, ["session:r"], "session:r"),
  );
  assert.notDeepEqual(decisions(1, ["a", "a"], "a"), decisions(2, ["a", "a"], "a"));
});

test("shrinking finds the minimal set and respects its budget", async () => {
  let runs;
  function runShrink(requiredIds, limit) {
    runs = 0;
    function attempt(ids) {
      runs++;
      const fails = requiredIds.every((id) => ids.includes(id));
      return fails ? ids : undefined;
    }
    return shrink(IDS, attempt, limit);
  }
  // Bisecting 32 IDs takes five steps of at most two runs each.
  for (const id of IDS) assert.deepEqual(await runShrink([id], 10), { ids: [id], isMinimal: true });
  assert.deepEqual(await runShrink([3, 17, 30], 1000), { ids: [3, 17, 30], isMinimal: true });

  assert.equal((await runShrink([3, 17, 30], 5)).isMinimal, false);
  assert.equal(runs, 5);
});

test("flaky and unrelated failures are inconclusive", async () => {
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
