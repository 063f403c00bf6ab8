// The example in the tools for development, where the plugin starts the server. A city keeps a
// value for 60 seconds, as Cloudflare documents.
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
 * Starts a tool in a process group. `printed(pattern)` waits for a match, and gives its first
 * group.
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

  async function printed(pattern) {
    while (!pattern.test(output)) {
      await setTimeout(100, null, { signal });
      assert.equal(child.exitCode, null, output);
    }
    return pattern.exec(output)[1];
  }
  return { printed, kill: () => process.kill(-child.pid, "SIGKILL") };
}

for (const tool of TOOLS) {
  test(`${tool.name} reads an old value`, options, async ({ signal }) => {
    const { printed, kill } = start(tool, signal);
    try {
      const store = await printed(/operations at (http:[^\s]+)\/edgelag\//);
      const worker = await printed(/(?:Ready on|Local:) +(http:\/\/[\d.:]+)/);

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
      await printed(/stale read of "ada" at NRT/);

      await advance(61);
      assert.equal(await read(), "dark");
    } finally {
      kill();
    }
  });
}

test("getPlatformProxy gives namespaces", options, async (t) => {
  const { env, dispose } = await getPlatformProxy({ environment: "stale", persist: false });
  t.after(dispose);
  assert.equal(await env.MY_KV_NAMESPACE.get("ada"), null);
  await env.IN_PARIS.put("ada", "dark");
  assert.deepEqual(
    [await env.IN_PARIS.get("ada"), await env.MY_KV_NAMESPACE.get("ada")],
    ["dark", null],
  );
});
