// Runs the user's command once.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const IS_WINDOWS = process.platform === "win32";
/** The end of the output that is kept, in characters. */
const KEPT = 1 << 16;

/**
 * Runs `command` with the store at `url`, for at most `timeLimit` seconds if that is given. `signal` ends it early.
 * Resolves to `{ failed, output, seconds }`.
 */
export async function runSuite(command, { url, timeLimit, signal }) {
  signal.throwIfAborted();
  const begun = performance.now();
  // Without input, test runners do not watch files. A process group lets us end their workers, too. On Windows, npm is
  // a script of the shell.
  const options = { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, EDGELAG_URL: url } };
  const child = IS_WINDOWS
    ? spawn(command.map((word) => (word.includes(" ") ? `"${word}"` : word)).join(" "), {
        ...options,
        shell: true,
      })
    : spawn(command[0], command.slice(1), { ...options, detached: true });
  let output = "";
  const append = (text) => (output = (output + text).slice(-KEPT));
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", append);
  const closed = new Promise((resolve) => child.once("close", resolve));
  const end = () => endGroup(child);
  const endLate = () => {
    append(`\nedgelag ended the suite after ${Math.round(timeLimit)} s.\n`);
    end();
  };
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
    for (const stream of [child.stdout, child.stderr]) stream.destroy();
  }
}

function endGroup(child) {
  try {
    if (!IS_WINDOWS) process.kill(-child.pid, "SIGKILL");
    else if (child.exitCode === null)
      spawn("taskkill", ["/pid", String(child.pid), "/t", "/f"], { stdio: "ignore" });
  } catch {
    // All processes of the group have ended.
  }
}
