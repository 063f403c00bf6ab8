// Locates the edgelag binary and runs `edgelag serve` as a child that never outlives this process.
import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

/** @import { Socket } from "node:net" */

/**
 * Server flags for tests: only operations and explicit advances move the clock, and background
 * traffic is off.
 */
export const TEST_ARGS = ["--clock", "manual", "--no-traffic"];

/** Arguments for the default scenario: Workers KV in all built-in locations. */
const WORKERS_KV = ["preset:workers-kv", "--set", "locations.edges=all", "--set", "users.at=edges"];

/** Returns EDGELAG_BINARY if set, or else the path to the binary packaged for this platform. */
export function binaryPath() {
  if (process.env.EDGELAG_BINARY) return process.env.EDGELAG_BINARY;

  const name = `@edgelag/${process.platform}-${process.arch}`;
  const file = process.platform === "win32" ? "edgelag.exe" : "edgelag";
  try {
    return createRequire(import.meta.url).resolve(`${name}/bin/${file}`);
  } catch {
    throw new Error(
      `the package ${name} with the program edgelag is not installed. Install edgelag without ` +
        "--omit=optional, or build the program and set EDGELAG_BINARY to its path.",
    );
  }
}

/** Spawns the edgelag binary and ensures that it exits with this process, even after SIGKILL. */
export function spawnProgram(args, stdio) {
  const child = spawn(binaryPath(), args, { stdio });
  // Windows needs no watchdog, because Node.js already kills child processes on exit there.
  if (child.pid === undefined || process.platform === "win32") return child;

  // SIGKILL skips exit handlers, but the OS closes our pipe, so the watchdog's `read` returns.
  const watchdog = spawn("/bin/sh", ["-c", `read line; kill ${child.pid}`], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  watchdog.on("error", () => process.once("exit", () => child.kill()));
  watchdog.unref();
  /** @type {Socket} */ (watchdog.stdin)?.unref();
  child.once("exit", () => watchdog.kill("SIGKILL"));
  return child;
}

/**
 * Starts `edgelag serve` on a free port.
 *
 * @type {typeof import("./index.js").startServer}
 */
export async function startServer({ scenario, args = TEST_ARGS, onMessage } = {}) {
  const store = scenario ? [scenario] : WORKERS_KV;
  const hasAddress = args.some((arg) => arg.startsWith("--address"));
  const address = hasAddress ? [] : ["--address", "127.0.0.1:0"];
  const child = spawnProgram(["serve", ...store, ...address, ...args], ["ignore", "pipe", "pipe"]);
  const closed = new Promise((resolve) => child.once("close", resolve));

  // Buffer stderr until the server is listening, so a startup error can include it.
  const messages = [];
  let receive = (line) => void messages.push(line);
  createInterface(child.stderr).on("line", (line) => receive(line));
  const url = await waitForUrl(child, closed, messages);
  receive = onMessage ?? (() => {});
  for (const line of messages) receive(line);

  // A running server must not keep this process alive.
  const pipes = /** @type {Socket[]} */ ([child.stdout, child.stderr]);
  const handles = [child, ...pipes];
  for (const handle of handles) handle.unref();

  async function stop() {
    for (const handle of handles) handle.ref();
    child.kill();
    await closed;
  }
  return { url, stop };
}

/** Waits for the server to print its URL. Rejects with its stderr output if it exits first. */
function waitForUrl(child, closed, messages) {
  return new Promise((resolve, reject) => {
    createInterface(child.stdout).on("line", (line) => {
      const url = /listening on (http:\S+)/.exec(line)?.[1];
      if (url) resolve(url);
    });
    child.on("error", (error) => {
      reject(new Error(`edgelag serve did not start: ${error.message}`));
    });
    closed.then(() => reject(new Error(`edgelag serve did not start:\n${messages.join("\n")}`)));
  });
}

const sharedServers = new Map();

/** Returns the cached server for this scenario and argument list, starting it on first use. */
export function sharedServer(options, onStart = () => {}) {
  const key = JSON.stringify([options.scenario, options.args]);
  if (!sharedServers.has(key)) {
    const startup = startServer(options);
    sharedServers.set(key, startup);
    // Don't cache failures, so the user can fix the scenario without restarting `wrangler dev`.
    startup.then(onStart, () => sharedServers.delete(key));
  }
  return sharedServers.get(key);
}
