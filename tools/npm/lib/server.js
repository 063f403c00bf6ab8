// Finds the program, and runs `edgelag serve` for as long as this process lives.
import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

/** @import { Socket } from "node:net" */

/**
 * The arguments for tests: time passes only with operations and on request, and nobody else reads.
 */
export const FOR_TESTS = ["--clock", "manual", "--no-traffic"];

/** The default store: Workers KV in all built-in cities. */
const WORKERS_KV = ["preset:workers-kv", "--set", "locations.edges=all", "--set", "users.at=edges"];

/**
 * The path of the program: the variable EDGELAG_BINARY, or the file in the package for this
 * platform.
 */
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

/** Starts the program. It ends with this process, even if that is killed. */
export function spawnProgram(args, stdio) {
  const child = spawn(binaryPath(), args, { stdio });
  // On Windows, Node.js ends its children itself.
  if (child.pid === undefined || process.platform === "win32") return child;

  // No handler runs after SIGKILL, but the system closes our end of the pipe, which ends `read`.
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
export async function startServer({ scenario, args = FOR_TESTS, onMessage } = {}) {
  const store = scenario ? [scenario] : WORKERS_KV;
  const hasAddress = args.some((arg) => arg.startsWith("--address"));
  const address = hasAddress ? [] : ["--address", "127.0.0.1:0"];
  const child = spawnProgram(["serve", ...store, ...address, ...args], ["ignore", "pipe", "pipe"]);
  const closed = new Promise((resolve) => child.once("close", resolve));

  // Until the server listens, its messages are kept: they say why it does not start.
  const messages = [];
  let receive = (line) => void messages.push(line);
  createInterface(child.stderr).on("line", (line) => receive(line));
  const url = await listeningUrl(child, closed, messages);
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

/** Resolves to the address that the server prints. Rejects with its messages if it ends before. */
function listeningUrl(child, closed, messages) {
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

const shared = new Map();

/** One server for all callers with the same scenario and arguments. */
export function sharedServer(options, onStart = () => {}) {
  const key = JSON.stringify([options.scenario, options.args]);
  if (!shared.has(key)) {
    const started = startServer(options);
    shared.set(key, started);
    // After a failure, the user can fix the scenario without a restart of `wrangler dev`.
    started.then(onStart, () => shared.delete(key));
  }
  return shared.get(key);
}
