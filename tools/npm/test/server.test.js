// No server outlives the process that started it. The tests wait for events, so a failure is a time-out.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startServer } from "../lib/index.js";

const command = fileURLToPath(new URL("../bin/edgelag.js", import.meta.url));
const start = `console.log((await (await import("${new URL("../lib/index.js", import.meta.url)}")).startServer()).url);`;
const answers = (url) =>
  fetch(`${url}/edgelag/clock`).then(
    () => true,
    () => false,
  );

for (const [name, args, signal] of [
  ["a process that ends", ["--input-type=module", "-e", `${start} process.stdin.resume()`]],
  [
    "a process that is killed",
    ["--input-type=module", "-e", `${start} process.stdin.resume()`],
    "SIGKILL",
  ],
  [
    "the command that is killed",
    [command, "serve", "preset:workers-kv", "--address", "127.0.0.1:0"],
    "SIGKILL",
  ],
  [
    "the command that is interrupted",
    [command, "serve", "preset:workers-kv", "--address", "127.0.0.1:0"],
    "SIGINT",
  ],
]) {
  test(`the server ends with ${name}`, { timeout: 30_000 }, async ({ signal: timeout }) => {
    const parent = spawn(process.execPath, args);
    const url = /http:\S+/.exec(await once(createInterface(parent.stdout), "line"))[0];
    assert.ok(await answers(url));
    signal ? parent.kill(signal) : parent.stdin.end();
    await once(parent, "exit");
    while (await answers(url)) await setTimeout(50, null, { signal: timeout });
  });
}

test("a server that cannot start says why", async () => {
  await assert.rejects(startServer({ scenario: "preset:nothing" }), /did not start.*nothing/s);
});

test("the command has the version and the exit code of the program", () => {
  const run = (args, env) =>
    spawnSync(process.execPath, [command, ...args], { encoding: "utf8", env });
  const { version } = JSON.parse(fs.readFileSync(new URL("../package.json", import.meta.url)));
  assert.equal(run(["--version"]).stdout, `edgelag ${version}\n`);
  assert.equal(run(["--no-such-option"]).status, 2);
  assert.match(
    run(["--version"], { EDGELAG_BINARY: "no-such-program" }).stderr,
    /^error: .*no-such-program/,
  );
});
