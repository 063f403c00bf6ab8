// Compares `Namespace` with workerd's native binding, using two sessions on the same server.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { test } from "node:test";
import { startServer } from "../lib/index.js";
import { openSession } from "../lib/session.js";
import { outcomes } from "./calls.js";

const WORKER = `import { outcomes } from './calls.js';
export default {
  async test(_, env) {
    console.log('OUTCOMES', JSON.stringify(await outcomes(env.KV)));
  },
};`;

const config = (url) => `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (services = [
  (name = "kv", external = (
    address = "${new URL(url).host}",
    http = (injectRequestHeaders = [(name = "EL-Location", value = "CDG")]),
  )),
  (name = "calls", worker = (
    modules = [
      (name = "worker.js", esModule = embed "worker.js"),
      (name = "calls.js", esModule = embed "calls.js"),
    ],
    compatibilityDate = "2025-10-01",
    bindings = [(name = "KV", kvNamespace = "kv")],
  )),
]);`;

test("Namespace matches workerd's results and errors", async (t) => {
  assert.equal(spawnSync("workerd", ["--version"]).status, 0, "this test needs workerd in PATH");
  const { url, stop } = await startServer();
  const cwd = fs.mkdtempSync(path.join(tmpdir(), "edgelag-"));
  t.after(stop);
  t.after(() => fs.rmSync(cwd, { recursive: true }));
  fs.copyFileSync(new URL("calls.js", import.meta.url), path.join(cwd, "calls.js"));
  fs.writeFileSync(path.join(cwd, "worker.js"), WORKER);
  fs.writeFileSync(path.join(cwd, "config.capnp"), config(url));
  const { stdout, stderr } = spawnSync("workerd", ["test", "config.capnp"], {
    cwd,
    encoding: "utf8",
  });

  const expected = /OUTCOMES (.*)/.exec(stdout + stderr) ?? assert.fail(stderr);
  assert.deepEqual(await outcomes(openSession(url).paris), JSON.parse(expected[1]));
});
