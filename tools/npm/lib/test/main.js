// Entry point for `edgelag test`.
import { constants } from "node:os";
import { HELP, parseOptions } from "./options.js";
import { report } from "./report.js";
import { runSchedule } from "./run.js";
import { search } from "./search.js";
import { runSuite } from "./suite.js";

/** Signals that abort the run. The suite is in its own process group and won't receive them. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"];

/** Runs `edgelag test` and returns the exit code. `argv` holds the arguments after `test`. */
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

/** Searches for a failing schedule and returns the report as `{ lines, code }`. */
async function test({ command, seeds, timeLimit, scenario, out }, signal) {
  const deadline = performance.now() + timeLimit * 1000;

  // A stale read can hang the suite, so a timeout counts as a failure. The timeout, in seconds, is
  // derived from the baseline run's duration.
  let runTimeout;
  async function suite(url) {
    const result = await runSuite(command, { url, timeLimit: runTimeout, signal });
    runTimeout ??= 60 + 10 * result.seconds;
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

/** Builds the shell command that reproduces the run for `seed`. */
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
