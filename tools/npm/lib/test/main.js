// The command `edgelag test`.
import { constants } from "node:os";
import { HELP, parseOptions } from "./options.js";
import { report } from "./report.js";
import { runSchedule } from "./run.js";
import { search } from "./search.js";
import { runSuite } from "./suite.js";

/** The suite has its own process group, so it gets no signal from the terminal. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"];

/** Runs the command with the arguments after `test`. Resolves to its exit code. */
export async function main(argv) {
  const interruption = new AbortController();
  const interrupt = (name) => interruption.abort(name);
  for (const name of SIGNALS) process.on(name, interrupt);
  try {
    const options = parseOptions(argv);
    const { lines, code } = options.help
      ? { lines: [HELP], code: 0 }
      : await test(options, interruption.signal);
    console.log(lines.join("\n"));
    return code;
  } catch (error) {
    if (interruption.signal.aborted) return 128 + constants.signals[interruption.signal.reason];
    console.error(`error: ${error.message}`);
    return 2;
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt);
  }
}

async function test({ command, seeds, timeLimit, scenario, out }, signal) {
  const end = performance.now() + timeLimit * 1000;
  let runLimit;
  async function suite(url) {
    const result = await runSuite(command, { url, timeLimit: runLimit, signal });
    // A stale read can make a suite wait forever, which is a failure, too.
    runLimit ??= 60 + 10 * result.seconds;
    return result;
  }
  const result = await search({
    run: (options) => runSchedule(suite, { scenario, ...options }),
    seeds,
    hasTime: () => performance.now() < end,
    progress: (text) => console.error(text),
  });
  console.error();
  const store = scenario ? ["--scenario", scenario] : [];
  const repeat = (seed) =>
    ["npx", "edgelag", "test", "--seed", `${seed}`, ...store, "--", ...command]
      .map(quote)
      .join(" ");
  return report(result, { folder: out, repeat });
}

const quote = (word) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
