// Runs the example under each dev server, letting the plugin start `edgelag serve`.
// Per Cloudflare's docs, each location caches a value for 60 seconds.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { getPlatformProxy } from "wrangler";

const options = { timeout: 180_000 };

const TOOLS = [
  { name: "wrangler", args: "dev --env stale --ip 127.0.0.1 --port 0 --inspector-port 0" },
  { name: "vite", args: "--host 127.0.0.1", environment: { CLOUDFLARE_ENV: "stale" } },
];

/**
 * Starts a dev server in its own process group. `waitForOutput(pattern)` waits until the output
 * matches and returns the first capture group.
 */
function start({ name, args, environment = {} }, signal) {
  const child = spawn(`node_modules/.bin/${name}`, args.split(" "), {
    env: { ...process.env, ...environment },
    detached: true,
  });

  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => (output += text));
  }

  async function waitForOutput(pattern) {
    while (!pattern.test(output)) {
      await setTimeout(100, null, { signal });
      assert.equal(child.exitCode, null, output);
    }
    return pattern.exec(output)[1];
  }
  return { waitForOutput, kill: () => process.kill(-child.pid, "SIGKILL") };
}

for (const tool of TOOLS) {
  test(`${tool.name} serves a stale value`, options, async ({ signal }) => {
    const { waitForOutput, kill } = start(tool, signal);
    try {
      const store = await waitForOutput(/operations at (http:[^\s]+)\/edgelag\//);
      const worker = await waitForOutput(/(?:Ready on|Local:) +(http:\/\/[\d.:]+)/);

      const headers = { "EL-Location": "Paris", "EL-Namespace": "MY_KV_NAMESPACE" };
      const put = (body) => fetch(`${store}/ada`, { method: "PUT", headers, body });
      const advance = (seconds) =>
        fetch(`${store}/edgelag/advance?seconds=${seconds}`, { method: "POST" });
      const read = async () => (await fetch(`${worker}/ada`)).text();

      await put("light");
      await advance(5);
      await read();
      await put("dark");
      assert.equal(await read(), "light");
      await waitForOutput(/stale read of "ada" at NRT/);

      await advance(61);
      assert.equal(await read(), "dark");
    } finally {
      kill();
    }
  });
}

test("getPlatformProxy exposes the namespaces", options, async (t) => {
  const { env, dispose } = await getPlatformProxy({ environment: "stale", persist: false });
  t.after(dispose);
  assert.equal(await env.MY_KV_NAMESPACE.get("ada"), null);
  await env.IN_PARIS.put("ada", "dark");
  assert.deepEqual(
    [await env.IN_PARIS.get("ada"), await env.MY_KV_NAMESPACE.get("ada")],
    ["dark", null],
  );
});
