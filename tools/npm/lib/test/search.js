// Searches for a schedule whose stale reads make the suite fail.
import { shrink } from "./shrink.js";

/** The shrinking budget. Every attempt reruns the entire suite. */
const MAX_SHRINK_RUNS = 24;

const staleReadIds = (run) => run.staleReads.map((read) => read.id);
const formatStaleCount = (run) => count(run.staleReads.length, "stale read");

/**
 * Runs a baseline with no stale reads, then tries each seed while `hasTime()` holds. Executes the
 * suite with `run({ seed, known, allowed, explain })` (see run.js) and logs each step to
 * `progress(text)`. The result's `kind` is one of:
 *
 * - `broken`: the baseline `run` failed.
 * - `unused`: the baseline `run` never used an edgelag binding.
 * - `found`: stale reads caused a failure. Includes `seed`, `run`, and `isMinimal`.
 * - `passed`: includes `schedules` and `staleReads` counts, plus `doubts`, the failures that
 *   couldn't be attributed to stale reads.
 */
export async function search({ run, seeds, hasTime, progress }) {
  const baseline = await run({ seed: 0, allowed: [] });
  if (baseline.failed) return { kind: "broken", run: baseline };
  if (baseline.operations === 0) return { kind: "unused", run: baseline };
  progress(`Without stale reads: passed, ${count(baseline.operations, "KV operation")}`);

  const summary = { kind: "passed", schedules: 0, staleReads: 0, doubts: [] };
  for (const seed of seeds) {
    const runSeed = (options) => run({ seed, known: baseline.keys, ...options });
    const result = await runSeed({});
    progress(`Seed ${seed}: ${result.failed ? "FAILED" : "passed"}, ${formatStaleCount(result)}`);

    if (result.failed) {
      const finding = await triage(result, runSeed, progress);
      if (finding.kind === "found") return { ...finding, seed };
      summary.doubts.push({ ...finding, seed });
    }

    summary.schedules++;
    summary.staleReads += result.staleReads.length;
    if (!hasTime()) break;
  }
  return summary;
}

/** Confirms that a failure is reproducible and depends on stale reads, then shrinks it. */
async function triage(failure, runSeed, progress) {
  let run = await runSeed({ explain: true });
  progress(`  again: ${run.failed ? "failed" : "passed"}`);
  if (!run.failed) return { kind: "unrepeatable", run: failure };

  async function attempt(allowed) {
    const result = await runSeed({ allowed, explain: true });
    progress(`  with ${formatStaleCount(result)}: ${result.failed ? "failed" : "passed"}`);
    if (!result.failed) return undefined;

    run = result;
    return staleReadIds(result);
  }

  // Try the empty set first. If the suite still fails, stale reads aren't the cause.
  if (run.staleReads.length > 0) await attempt([]);
  const { ids, isMinimal } = await shrink(staleReadIds(run), attempt, MAX_SHRINK_RUNS);
  return ids.length > 0 ? { kind: "found", run, isMinimal } : { kind: "unrelated", run };
}

/** Formats a count with a pluralized noun, such as "1 schedule" or "3 schedules". */
export const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;
