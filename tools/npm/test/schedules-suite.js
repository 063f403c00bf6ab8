// A fixture suite for testing `edgelag test`. Runs the example app on Node.js with a minimal KV
// client instead of wrangler. `node --test` may also pick up this file, so it's a no-op without a
// variant argument.
import assert from "node:assert/strict";
import { createApp } from "../examples/sessions/src/app.js";

function binding(namespace) {
  const send = async (method, key, body) => {
    const headers = { "EL-Location": "Paris", "EL-Namespace": namespace };
    const response = await fetch(`${process.env.EDGELAG_URL}/${encodeURIComponent(key)}`, {
      method,
      headers,
      body,
    });
    assert.ok([200, 404].includes(response.status), response.statusText);
    return response.ok ? response.text() : null;
  };
  return {
    get: (key) => send("GET", key),
    put: (key, value) => send("PUT", key, value),
    delete: (key) => send("DELETE", key),
  };
}

async function suite(sessions) {
  const app = createApp(() => sessions);
  const call = (method, path, { token = undefined, body = undefined } = {}) => {
    const request = new Request(`http://localhost${path}`, {
      method,
      body,
      headers: { Authorization: `Bearer ${token}` },
    });
    return app.fetch(request, { NOTICES: binding("NOTICES") });
  };

  // Generate harmless stale reads for the shrinker to discard.
  for (const body of "abcdefghij") {
    await call("PUT", "/notice", { body });
    await call("GET", "/notice");
  }

  const { token } = await (await call("POST", "/sign-in", { body: "ada" })).json();
  await call("GET", "/account", { token });
  await call("POST", "/sign-out", { token });
  const { status } = await call("GET", "/account", { token });
  assert.equal(status, 401, "the session outlives its sign-out");
}

const variant = process.argv[2];
if (variant === "kv") await suite(binding("SESSIONS"));
if (variant === "fixed") await suite(Object.assign(new Map(), { put: Map.prototype.set }));
