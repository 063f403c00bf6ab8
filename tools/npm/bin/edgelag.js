#!/usr/bin/env node
// The command `edgelag`: `test` is written in JavaScript, the program does everything else.
import { once } from "node:events";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { spawnProgram } from "../lib/server.js";

async function runProgram(args) {
  const child = spawnProgram(args, "inherit");
  process.on("SIGTERM", () => child.kill("SIGTERM"));
  // A terminal sends Ctrl-C to the program, too. A second one would make it skip its results.
  process.on("SIGINT", () => [0, 1, 2].some(isatty) || child.kill("SIGINT"));
  const [code, signal] = await once(child, "exit");
  return code ?? 128 + constants.signals[signal];
}

const args = process.argv.slice(2);
try {
  process.exitCode = await (args[0] === "test" ? (await import("../lib/test/main.js")).main(args.slice(1)) : runProgram(args));
} catch (error) {
  console.error(`error: ${error.message}`);
  process.exitCode = 2;
}
