// Command-line parsing for `edgelag test`.
import { parseArgs } from "node:util";

export const HELP = `Run your test suite on many schedules of stale reads, and explain the first failure

Usage: edgelag test [OPTIONS] -- <COMMAND>...

The KV bindings of the suite must use the plugin of edgelag.

Options:
      --schedules <N>      Try the seeds from 1 to N [default: 20]
      --seed <N>           Try only this seed
      --time-limit <TIME>  Start no further schedule after this time, such as 90s or 5min
      --scenario <FILE>    The store: a scenario file or preset:NAME [default: preset:workers-kv]
      --out <DIR>          Folder for the diagram of a failure [default: .]
  -h, --help               Print help

Exit codes: 0 passed; 1 stale reads make the suite fail; 2 wrong arguments, or the suite fails without stale reads;
3 a failure does not repeat or has another cause

Example:
  edgelag test -- npm test`;

const OPTIONS = /** @type {const} */ ({
  schedules: { type: "string" },
  seed: { type: "string" },
  "time-limit": { type: "string" },
  scenario: { type: "string" },
  out: { type: "string" },
  help: { type: "boolean", short: "h" },
});

const SECONDS_PER_UNIT = { s: 1, min: 60, h: 3600 };

/**
 * Parses `argv` into `{ command, seeds, timeLimit, scenario, out }`, with `timeLimit` in seconds.
 * Returns `null` for `--help` and throws on invalid arguments.
 */
export function parseOptions(argv) {
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  const { values, positionals } = parseArgs({
    args: argv.slice(0, end),
    options: OPTIONS,
    allowPositionals: true,
  });
  if (values.help) return null;

  const command = argv.slice(end + 1);
  if (command.length === 0 || positionals.length > 0) {
    throw new Error("put your test command after `--`, for example: edgelag test -- npm test");
  }

  return {
    command,
    seeds: parseSeeds(values.seed, values.schedules),
    timeLimit: parseTimeLimit(values["time-limit"]),
    scenario: values.scenario,
    out: values.out ?? ".",
  };
}

function parseSeeds(seed, schedules) {
  if (seed !== undefined && schedules !== undefined) {
    throw new Error("use either --seed or --schedules");
  }
  if (seed !== undefined) return [parseInteger("--seed", seed)];

  const length = parseInteger("--schedules", schedules ?? "20");
  return Array.from({ length }, (_, index) => index + 1);
}

function parseInteger(name, text) {
  if (!/^[1-9]\d{0,5}$/.test(text)) {
    throw new Error(`${name} needs a whole number from 1 to 999999, not "${text}"`);
  }
  return Number(text);
}

function parseTimeLimit(text) {
  if (text === undefined) return Infinity;

  const [, number, unit] = /^(\d+(?:\.\d+)?)(s|min|h)$/.exec(text) ?? [];
  if (!unit) throw new Error(`--time-limit needs a time such as 90s, 5min or 1h, not "${text}"`);
  return Number(number) * SECONDS_PER_UNIT[unit];
}
