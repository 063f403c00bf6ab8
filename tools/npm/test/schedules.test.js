// End-to-end tests for `edgelag test` against the real server. Requires EDGELAG_BINARY.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";

const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), "edgelag-schedules-"));
after(() => rmSync(cwd, { recursive: true }));

const suite = (variant) => ["--", process.execPath, path("schedules-suite.js"), variant];
const script = (code) => ["--", process.execPath, "-e", code];
const start = (args) =>
  spawn(process.execPath, [path("../bin/edgelag.js"), "test", ...args], { cwd });

async function edgelagTest(...args) {
  const child = start(args);
  const [out, progress, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "exit"),
  ]);
  return { out, progress, code };
}

// The search should find the bug planted in examples/sessions/src/worker.js.
test("finds, shrinks, diagrams, and reproduces the sign-out bug", async () => {
  const result = await edgelagTest(...suite("kv"));
  assert.equal(result.code, 1, result.progress);
  assert.match(result.progress, /FAILED, ([2-9]|\d\d) stale reads/, "there is something to shrink");
  assert.match(
    result.out,
    /the session outlives its sign-out[^]*One stale read makes the suite fail/,
  );
  assert.match(
    result.out,
    /SESSIONS: get "session:\S+" at \w+\n {2}returned: ada\n {2}current: {2}not found/,
  );

  const [, seed] = /Repeat it: npx edgelag test --seed (\d+) --/.exec(result.out);
  assert.match(readFileSync(join(cwd, `edgelag-seed-${seed}.svg`), "utf8"), /<svg[^]*<\/svg>/);

  // Delete the diagram so that the rerun reports the same filename.
  rmSync(join(cwd, `edgelag-seed-${seed}.svg`));
  const rerun = await edgelagTest("--seed", seed, ...suite("kv"));
  const withoutToken = ({ out }) => out.replaceAll(/session(:|%3A)[\w-]+/g, "");
  assert.equal(withoutToken(rerun), withoutToken(result));
});

test("the fixed app passes despite stale reads", async () => {
  const { code, out } = await edgelagTest("--schedules", "3", ...suite("fixed"));
  assert.equal(code, 0);
  assert.match(out, /passed on 3 schedules with [1-9]\d* stale reads/);
});

test("the time limit stops the search after the current schedule", async () => {
  const { out } = await edgelagTest("--time-limit", "0s", ...suite("fixed"));
  assert.match(out, /passed on 1 schedule /);
});

// `edgelag test --help` documents the exit codes.
test("exits with 2 on invalid arguments or a broken suite", async () => {
  /** @type {[string[], RegExp][]} */
  const cases = [
    [["npm", "test"], /after `--`/],
    [["--seed", "x", "--", "npm"], /--seed needs a whole number/],
    [["--time-limit", "5", "--", "npm"], /--time-limit needs a time/],
    [["--scenario", "missing.toml", "--", "npm"], /missing\.toml/],
    [["--", "edgelag-no-such-program"], /edgelag-no-such-program/],
    [script("console.log('own bug'); process.exit(1)"), /own bug[^]*fails without stale reads/],
    [script(""), /no KV binding reached edgelag/],
  ];
  for (const [args, message] of cases) {
    const { code, out, progress } = await edgelagTest(...args);
    assert.match(out + progress, message);
    assert.equal(code, 2);
  }
});

test("Ctrl-C kills the suite's children", { skip: process.platform === "win32" }, async () => {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");

  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  // The grandchild holds this connection open, so a close tells us that it exited.
  const grandchild = `require("net").connect(${port}, "127.0.0.1")`;
  const child = start(
    script(
      `require("child_process").spawn(process.execPath, ["-e", ${JSON.stringify(grandchild)}])`,
    ),
  );
  const [connection] = await once(server, "connection");
  server.close();
  child.kill("SIGINT");
  const [[code]] = await Promise.all([once(child, "exit"), once(connection.resume(), "close")]);
  assert.equal(code, 130);
});
