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
    if (!options) {
      console.log(HELP);
      return 0;
    }

    const { lines, code } = await test(options, interruption.signal);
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

/** Searches for a failure, and resolves to the `{ lines, code }` of its report. */
async function test({ command, seeds, timeLimit, scenario, out }, signal) {
  const deadline = performance.now() + timeLimit * 1000;

  // A stale read can make a suite wait forever, which is a failure, too. The first run sets the
  // limit, in seconds.
  let runLimit;
  async function suite(url) {
    const result = await runSuite(command, { url, timeLimit: runLimit, signal });
    runLimit ??= 60 + 10 * result.seconds;
    return result;
  }

  const result = await search({
    run: (options) => runSchedule(suite, { scenario, ...options }),
    seeds,
    hasTime: () => performance.now() < deadline,
    progress: (text) => console.error(text),
  });
  console.error();

  return report(result, { folder: out, repeat: (seed) => commandFor(seed, scenario, command) });
}

/** The command line that runs only this seed. */
function commandFor(seed, scenario, command) {
  const words = ["npx", "edgelag", "test", "--seed", String(seed)];
  if (scenario) words.push("--scenario", scenario);
  words.push("--", ...command);
  return words.map(quoteForShell).join(" ");
}

function quoteForShell(word) {
  const isPlain = /^[\w@%+=:,./-]+$/.test(word);
  return isPlain ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
