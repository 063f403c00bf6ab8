// Runs the user's command once.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const IS_WINDOWS = process.platform === "win32";
/** The end of the output that is kept, in characters. */
const KEPT = 1 << 16;

/**
 * Runs `command` with the store at `url`, for at most `timeLimit` seconds if that is given.
 * `signal` ends it early. Resolves to `{ failed, output, seconds }`.
 */
export async function runSuite(command, { url, timeLimit, signal }) {
  signal.throwIfAborted();
  const begun = performance.now();
  const child = startGroup(command, url);
  const closed = new Promise((resolve) => child.once("close", resolve));

  let output = "";
  function append(text) {
    output = (output + text).slice(-KEPT);
  }
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) stream.setEncoding("utf8").on("data", append);

  const end = () => endGroup(child);
  function endLate() {
    append(`\nedgelag ended the suite after ${Math.round(timeLimit)} s.\n`);
    end();
  }
  const timer = timeLimit && setTimeout(endLate, timeLimit * 1000);
  signal.addEventListener("abort", end);

  try {
    const [code] = await once(child, "exit").catch((error) => {
      throw new Error(`cannot run ${command[0]}: ${error.message}`);
    });
    end();

    // A process that has left the group could keep the pipes open forever.
    await Promise.race([closed, sleep(1000, undefined, { ref: false })]);
    signal.throwIfAborted();
    return { failed: code !== 0, output, seconds: (performance.now() - begun) / 1000 };
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", end);
    for (const stream of streams) stream.destroy();
  }
}

/** Starts the command in a process group of its own, so that its workers can be ended, too. */
function startGroup(command, url) {
  // Without input, test runners do not watch files.
  /** @type {import("node:child_process").SpawnOptions} */
  const options = { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, EDGELAG_URL: url } };

  if (IS_WINDOWS) {
    // There, npm is a script of the shell.
    const words = command.map((word) => (word.includes(" ") ? `"${word}"` : word));
    return spawn(words.join(" "), { ...options, shell: true });
  }

  const [program, ...args] = command;
  return spawn(program, args, { ...options, detached: true });
}

function endGroup(child) {
  try {
    if (!IS_WINDOWS) {
      process.kill(-child.pid, "SIGKILL");
    } else if (child.exitCode === null) {
      spawn("taskkill", ["/pid", String(child.pid), "/t", "/f"], { stdio: "ignore" });
    }
  } catch {
    // All processes of the group have ended.
  }
}
