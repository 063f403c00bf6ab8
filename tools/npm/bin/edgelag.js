#!/usr/bin/env node
// The command `edgelag`: `test` is written in JavaScript, the program does everything else.
import { once } from "node:events";
import { constants } from "node:os";
import { spawnProgram } from "../lib/server.js";

/**
 * Passes requests to stop on to the program, and waits until it has saved its work. Resolves to its
 * exit code.
 */
async function runProgram(args) {
  // The handlers come first: a signal right after the start would otherwise end only this process.
  for (const name of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
    process.on(name, () => {
      // On Windows, the console informs the program, and `kill` would end it by force. Elsewhere
      // the program may get the signal through its process group, too, and counts both as one
      // request.
      if (process.platform !== "win32") child.kill(name);
    });
  }

  const child = spawnProgram(args, "inherit");
  const [code, signal] = await once(child, "exit");
  return code ?? 128 + constants.signals[signal];
}

async function run(args) {
  if (args[0] !== "test") return runProgram(args);

  const { main } = await import("../lib/test/main.js");
  return main(args.slice(1));
}

try {
  process.exitCode = await run(process.argv.slice(2));
} catch (error) {
  console.error(`error: ${error.message}`);
  process.exitCode = 2;
}
