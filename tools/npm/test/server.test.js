// Checks that a server never outlives its parent process. The tests wait for the server to exit,
// so a leak shows up as a timeout.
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
const library = new URL("../lib/index.js", import.meta.url);

/** Node.js arguments for a script that starts a server, prints its URL, and exits on stdin EOF. */
const SCRIPT = [
  "--input-type=module",
  "-e",
  `import { startServer } from "${library}";
  console.log((await startServer()).url);
  process.stdin.resume();`,
];
const COMMAND = [command, "serve", "preset:workers-kv", "--address", "127.0.0.1:0"];

async function isReachable(url) {
  try {
    await fetch(`${url}/edgelag/clock`);
    return true;
  } catch {
    return false;
  }
}

/** @type {[string, string[], Function][]} */
const EXIT_CASES = [
  ["its parent exits", SCRIPT, (parent) => parent.stdin.end()],
  ["its parent is killed", SCRIPT, (parent) => parent.kill("SIGKILL")],
  ["the CLI is killed", COMMAND, (parent) => parent.kill("SIGKILL")],
  ["the CLI is interrupted", COMMAND, (parent) => parent.kill("SIGINT")],
];
for (const [name, args, end] of EXIT_CASES) {
  test(`the server exits when ${name}`, { timeout: 30_000 }, async ({ signal }) => {
    const parent = spawn(process.execPath, args);
    const [line] = await once(createInterface(parent.stdout), "line");
    const [url] = /http:\S+/.exec(line);
    assert.ok(await isReachable(url));

    end(parent);
    await once(parent, "exit");
    while (await isReachable(url)) await setTimeout(50, null, { signal });
  });
}

test("startup errors include the server's message", async () => {
  await assert.rejects(startServer({ scenario: "preset:nothing" }), /did not start.*nothing/s);
});

test("the CLI forwards the binary's version and exit code", () => {
  const run = (args, env) =>
    spawnSync(process.execPath, [command, ...args], { encoding: "utf8", env });
  const { version } = JSON.parse(
    fs.readFileSync(new URL("../package.json", import.meta.url), "utf8"),
  );
  assert.equal(run(["--version"]).stdout, `edgelag ${version}\n`);
  assert.equal(run(["--no-such-option"]).status, 2);
  assert.match(
    run(["--version"], { EDGELAG_BINARY: "no-such-program" }).stderr,
    /^error: .*no-such-program/,
  );
});
