// Turns a search result into report text, diagrams, and an exit code.
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { saveUnderFreeName } from "./save.js";
import { count } from "./search.js";

/** Limits on how many suite output lines and stale reads a report shows. */
const MAX_OUTPUT_LINES = 40;
const MAX_LISTED_READS = 10;

const INCONCLUSIVE_MESSAGES = {
  unrepeatable:
    "failed once, but passed when it ran again. The suite is flaky, or parallel tests use the " +
    "same key. Give each test its own keys, or run the files one after the other " +
    "(Vitest: --no-file-parallelism).",
  unrelated:
    "fails also without stale reads. The suite is flaky, or the scenario makes operations fail.",
};

const BROKEN = "The suite fails without stale reads. Make it pass first.";
const UNUSED =
  "The suite passed, but no KV binding reached edgelag. Bind its KV namespaces with the plugin " +
  "of edgelag. Tests that call staleKV() get no schedules.";
const NO_STALE_READS =
  "No read could show a bug. Add tests that change a value and read it again, or try more " +
  "schedules.";
const STALE_LIST = "A location keeps a list in its cache, and a replica can miss new writes.";

/**
 * Builds the report as `{ lines, code }` and saves any diagrams in `folder`. `repeat(seed)` returns
 * the command that reproduces a failure.
 */
export function report(result, { folder, repeat }) {
  const { kind, run, seed, doubts } = result;
  if (kind === "broken") return { code: 2, lines: [...formatOutputTail(run), BROKEN] };
  if (kind === "unused") return { code: 2, lines: [UNUSED] };
  if (kind === "found") {
    return { code: 1, lines: [...formatFailure(result, folder), `Repeat it: ${repeat(seed)}`] };
  }

  if (doubts.length > 0) {
    const lines = doubts.map((doubt) => `Seed ${doubt.seed} ${INCONCLUSIVE_MESSAGES[doubt.kind]}`);
    return { code: 3, lines: [...formatOutputTail(doubts[0].run), ...lines] };
  }

  const schedules = count(result.schedules, "schedule");
  const staleReads = count(result.staleReads, "stale read");
  const lines = [`The suite passed on ${schedules} with ${staleReads}.`];
  if (result.staleReads === 0) lines.push(NO_STALE_READS);
  return { code: 0, lines };
}

function formatOutputTail({ output }) {
  const lines = stripVTControlCharacters(output).trim().split("\n").slice(-MAX_OUTPUT_LINES);
  return [
    "The output of the suite ends with:",
    ...lines.map((line) => `  | ${line}`.trimEnd()),
    "",
  ];
}

/** Formats a suite failure and the stale reads that caused it. */
function formatFailure({ run, seed, isMinimal }, folder) {
  const reads = run.staleReads;
  const cause =
    reads.length === 1 ? "One stale read makes" : `${reads.length} stale reads together make`;
  const caveat = isMinimal ? "" : " Fewer may be enough; shrinking reached its limit of runs.";
  const lines = [...formatOutputTail(run), `${cause} the suite fail (seed ${seed}).${caveat}`, ""];

  for (const [index, read] of reads.slice(0, MAX_LISTED_READS).entries()) {
    const suffix = reads.length > 1 ? `-${index + 1}` : "";
    const file = join(folder, `edgelag-seed-${seed}${suffix}.svg`);
    lines.push(...formatStaleRead(read, file), "");
  }
  return lines;
}

/** Formats one stale read and saves its diagram, if any, with `file` as the preferred path. */
function formatStaleRead({ kind, namespace, key, city, got, expected, explanation }, file) {
  const operation = kind === "list" ? "list with prefix" : kind;
  const lines = [
    `${namespace}: ${operation} ${JSON.stringify(key)} at ${city}`,
    `  returned: ${got}`,
    `  current:  ${expected}`,
  ];
  if (kind === "list") return [...lines, "", STALE_LIST];
  if (!explanation) return lines;
  if (explanation.error) return [...lines, "", `No explanation: ${explanation.error}`];

  const { verdict, events, advice, diagram } = explanation;
  lines.push("", "What happened:", ...events.map((event) => `  ${event}`));
  if (verdict) lines.push(`  ${verdict}`);
  if (advice.length > 0) lines.push("", "What you can do:", ...advice.map((line) => `  ${line}`));
  if (diagram) lines.push("", save(file, diagram));
  return lines;
}

/** Saves a diagram and returns a status line. Catches I/O errors so the report still prints. */
function save(file, diagram) {
  try {
    return `Diagram: ${saveUnderFreeName(file, diagram)}`;
  } catch (error) {
    return `The diagram was not written: ${error.message}`;
  }
}
