// The result of a search as text, pictures and an exit code.
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { saveUnderFreeName } from "./save.js";
import { count } from "./search.js";

/** The number of lines that are shown of the suite's output, and of stale reads. */
const OUTPUT_LINES = 40;
const LISTED_READS = 10;

const DOUBTS = {
  unrepeatable:
    "failed once, but passed when it ran again. The suite is flaky, or parallel tests use the same key. Give each " +
    "test its own keys, or run the files one after the other (Vitest: --no-file-parallelism).",
  unrelated:
    "fails also without stale reads. The suite is flaky, or the scenario makes operations fail.",
};

/** Returns `{ lines, code }`, and writes diagrams into `folder`. `repeat(seed)` gives the command for a seed. */
export function report(result, { folder, repeat }) {
  const { kind, run, seed, doubts } = result;
  if (kind === "broken") {
    return {
      code: 2,
      lines: [...outputOf(run), "The suite fails without stale reads. Make it pass first."],
    };
  }
  if (kind === "unused") {
    const help =
      "Bind its KV namespaces with the plugin of edgelag. Tests that call staleKV() get no schedules.";
    return { code: 2, lines: [`The suite passed, but no KV binding reached edgelag. ${help}`] };
  }
  if (kind === "found")
    return { code: 1, lines: [...finding(result, folder), `Repeat it: ${repeat(seed)}`] };
  if (doubts.length > 0) {
    const lines = doubts.map((doubt) => `Seed ${doubt.seed} ${DOUBTS[doubt.kind]}`);
    return { code: 3, lines: [...outputOf(doubts[0].run), ...lines] };
  }
  const passed = `The suite passed on ${count(result.schedules, "schedule")} with ${count(result.staleReads, "stale read")}.`;
  const help =
    "No read could show a bug. Add tests that change a value and read it again, or try more schedules.";
  return { code: 0, lines: result.staleReads > 0 ? [passed] : [passed, help] };
}

function outputOf({ output }) {
  const lines = stripVTControlCharacters(output).trim().split("\n").slice(-OUTPUT_LINES);
  return [
    "The output of the suite ends with:",
    ...lines.map((line) => `  | ${line}`.trimEnd()),
    "",
  ];
}

function finding({ run, seed, isMinimal }, folder) {
  const reads = run.staleReads;
  const cause =
    reads.length === 1 ? "One stale read makes" : `${reads.length} stale reads together make`;
  const rest = isMinimal ? "" : " Fewer may be enough; shrinking reached its limit of runs.";
  const file = (at) =>
    join(folder, `edgelag-seed-${seed}${reads.length > 1 ? `-${at + 1}` : ""}.svg`);
  const described = reads
    .slice(0, LISTED_READS)
    .flatMap((read, at) => [...readLines(read, file(at)), ""]);
  return [...outputOf(run), `${cause} the suite fail (seed ${seed}).${rest}`, "", ...described];
}

function readLines({ kind, namespace, key, city, got, expected, explanation }, file) {
  const lines = [
    `${namespace}: ${kind === "list" ? "list with prefix" : kind} ${JSON.stringify(key)} at ${city}`,
    `  returned: ${got}`,
    `  current:  ${expected}`,
  ];
  if (kind === "list")
    return [
      ...lines,
      "",
      "A location keeps a list in its cache, and a replica can miss new writes.",
    ];
  if (!explanation) return lines;
  if (explanation.error) return [...lines, "", `No explanation: ${explanation.error}`];
  const { verdict, events, advice, diagram } = explanation;
  lines.push(
    "",
    "What happened:",
    ...events.map((event) => `  ${event}`),
    ...(verdict ? [`  ${verdict}`] : []),
  );
  if (advice.length > 0) lines.push("", "What you can do:", ...advice.map((line) => `  ${line}`));
  return diagram ? [...lines, "", save(file, diagram)] : lines;
}

/** A failure must not hide the finding. */
function save(file, diagram) {
  try {
    return `Diagram: ${saveUnderFreeName(file, diagram)}`;
  } catch (error) {
    return `The diagram was not written: ${error.message}`;
  }
}
