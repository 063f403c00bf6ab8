// Shared test fixture: native workerd KV bindings in two cities, reset before each test.
//
// Expected values come from Cloudflare's Workers KV docs. Each location caches values and negative
// lookups for 60 s, each key allows one write per second, and the minimum expiration TTL is 60 s.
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
