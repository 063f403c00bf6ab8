// Runs the user's test command and cleans up the processes it leaves behind.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const IS_WINDOWS = process.platform === "win32";
/** Only this many trailing characters of output are kept. */
const MAX_OUTPUT_CHARS = 1 << 16;

/**
 * Runs `command` against the store at `url` and resolves to `{ failed, output, seconds }`. Kills
 * the command when the optional `timeLimit` (in seconds) expires or `signal` aborts.
 */
export async function runSuite(command, { url, timeLimit, signal }) {
  signal.throwIfAborted();
  const startTime = performance.now();
  const child = spawnGroup(command, url);
  const closed = new Promise((resolve) => child.once("close", resolve));

  let output = "";
  function append(text) {
    output = (output + text).slice(-MAX_OUTPUT_CHARS);
  }
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) stream.setEncoding("utf8").on("data", append);

  const kill = () => killGroup(child);
  function onTimeout() {
    append(`\nedgelag ended the suite after ${Math.round(timeLimit)} s.\n`);
    kill();
  }
  const timer = timeLimit && setTimeout(onTimeout, timeLimit * 1000);
  signal.addEventListener("abort", kill);

  try {
    const [code] = await once(child, "exit").catch((error) => {
      throw new Error(`cannot run ${command[0]}: ${error.message}`);
    });
    kill();

    // Bound the wait: a process that escaped the group could hold the pipes open forever.
    await Promise.race([closed, sleep(1000, undefined, { ref: false })]);
    signal.throwIfAborted();
    return { failed: code !== 0, output, seconds: (performance.now() - startTime) / 1000 };
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", kill);
    for (const stream of streams) stream.destroy();
  }
}

/** Spawns `command` in a new process group so that its workers can be killed with it. */
function spawnGroup(command, url) {
  // Ignoring stdin keeps test runners out of watch mode.
  /** @type {import("node:child_process").SpawnOptions} */
  const options = { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, EDGELAG_URL: url } };

  if (IS_WINDOWS) {
    // On Windows, npm is a batch script and needs a shell.
    const words = command.map((word) => (word.includes(" ") ? `"${word}"` : word));
    return spawn(words.join(" "), { ...options, shell: true });
  }

  const [program, ...args] = command;
  return spawn(program, args, { ...options, detached: true });
}

function killGroup(child) {
  try {
    if (!IS_WINDOWS) {
      process.kill(-child.pid, "SIGKILL");
    } else if (child.exitCode === null) {
      spawn("taskkill", ["/pid", String(child.pid), "/t", "/f"], { stdio: "ignore" });
    }
  } catch {
    // Every process in the group has already exited.
  }
}
