// Searches for a schedule on which the suite fails because of stale reads.
import { shrink } from "./shrink.js";

/** Each attempt to shrink costs a run of the whole suite. */
const SHRINK_RUNS = 24;

const idsOf = (run) => run.staleReads.map((read) => read.id);
const staleReadsOf = (run) => count(run.staleReads.length, "stale read");

/**
 * Calls `run({ seed, known, allowed, explain })` (see run.js) for `seeds`, while `hasTime()`, and
 * `progress(text)` after each step. Resolves to an object whose `kind` is
 * - `broken` or `unused`, with `run`: the suite fails without stale reads, or uses no binding of
 *   edgelag;
 * - `found`, with `seed`, `run` and `isMinimal`;
 * - `passed`, with the number of `schedules` and `staleReads`, and `doubts`: failures that stale
 *   reads do not explain.
 */
export async function search({ run, seeds, hasTime, progress }) {
  const first = await run({ seed: 0, allowed: [] });
  if (first.failed) return { kind: "broken", run: first };
  if (first.operations === 0) return { kind: "unused", run: first };
  progress(`Without stale reads: passed, ${count(first.operations, "KV operation")}`);

  const passed = { kind: "passed", schedules: 0, staleReads: 0, doubts: [] };
  for (const seed of seeds) {
    const runSeed = (options) => run({ seed, known: first.keys, ...options });
    const tried = await runSeed({});
    progress(`Seed ${seed}: ${tried.failed ? "FAILED" : "passed"}, ${staleReadsOf(tried)}`);

    if (tried.failed) {
      const finding = await examine(tried, runSeed, progress);
      if (finding.kind === "found") return { ...finding, seed };
      passed.doubts.push({ ...finding, seed });
    }

    passed.schedules++;
    passed.staleReads += tried.staleReads.length;
    if (!hasTime()) break;
  }
  return passed;
}

/** Checks that a failure repeats and needs stale reads, and shrinks it. */
async function examine(failure, runSeed, progress) {
  let run = await runSeed({ explain: true });
  progress(`  again: ${run.failed ? "failed" : "passed"}`);
  if (!run.failed) return { kind: "unrepeatable", run: failure };

  async function attempt(allowed) {
    const tried = await runSeed({ allowed, explain: true });
    progress(`  with ${staleReadsOf(tried)}: ${tried.failed ? "failed" : "passed"}`);
    if (!tried.failed) return undefined;

    run = tried;
    return idsOf(tried);
  }

  // If the suite fails without any stale read, nothing is left to shrink.
  if (run.staleReads.length > 0) await attempt([]);
  const { ids, isMinimal } = await shrink(idsOf(run), attempt, SHRINK_RUNS);
  return ids.length > 0 ? { kind: "found", run, isMinimal } : { kind: "unrelated", run };
}

/** A number with its noun. */
export const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;
