// The store of all checks: workerd's own KV bindings in two cities, empty for each test.
//
// Expected values come from Cloudflare's documentation of Workers KV: a location keeps a value, or
// "not found", for 60 s; a key accepts one write per second; a value expires after at least 60 s.
import { env } from "cloudflare:workers";
import { beforeEach, expect, inject } from "vitest";

export const url = inject("edgelagUrl");
export const { PARIS: paris, TOKYO: tokyo } = env;

async function control(path) {
  const response = await fetch(`${url}/edgelag/${path}`, { method: "POST" });
  expect(response.status).toBe(200);
}
export const advance = (seconds) => control(`advance?seconds=${seconds}`);

beforeEach(() => control("reset"));
