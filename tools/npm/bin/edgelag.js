#!/usr/bin/env node
// CLI entry point. Handles `edgelag test` in JavaScript and delegates the rest to the binary.
import { once } from "node:events";
import { constants } from "node:os";
import { spawnProgram } from "../lib/server.js";

/**
 * Runs the native binary and resolves to its exit code. Forwards termination signals and keeps
 * waiting, so the binary can save its work.
 */
async function runBinary(args) {
  // Install the handlers before spawning, or an early signal would orphan the child.
  for (const name of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
    process.on(name, () => {
      // On Windows, the console already notifies the child, and `kill` would force-terminate it.
      // On Unix, the child may also get the signal through its process group, but it ignores the
      // duplicate.
      if (process.platform !== "win32") child.kill(name);
    });
  }

  const child = spawnProgram(args, "inherit");
  const [code, signal] = await once(child, "exit");
  return code ?? 128 + constants.signals[signal];
}

async function run(args) {
  if (args[0] !== "test") return runBinary(args);

  const { main } = await import("../lib/test/main.js");
  return main(args.slice(1));
}

try {
  process.exitCode = await run(process.argv.slice(2));
} catch (error) {
  console.error(`error: ${error.message}`);
  process.exitCode = 2;
}
