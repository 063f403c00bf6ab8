import { WorkersKVStore } from "@hono-rate-limiter/cloudflare";
import { Hono } from "hono";
import { rateLimiter } from "hono-rate-limiter";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

/**
 * Sends one request per city through a limiter that allows two per ten minutes, advancing the
 * clock after each. Returns the response bodies, with "limited" for a 429.
 */
async function sendRequests(cities, gapSeconds) {
  const bodies = [];
  for (const namespace of cities) {
    const limiter = rateLimiter({
      windowMs: 600_000,
      limit: 2,
      keyGenerator: () => "ada",
      store: new WorkersKVStore({ namespace }),
    });
    const app = new Hono()
      .use(limiter)
      .get("/", (c) => c.text("ok"))
      .onError((error, c) => c.text(error.message, 500));
    const response = await app.request("/");
    bodies.push(response.status === 429 ? "limited" : await response.text());
    await advance(gapSeconds);
  }
  return bodies;
}

it("limits requests spaced more than a cache TTL apart", async () => {
  expect(await sendRequests([paris, tokyo, paris], 61)).toEqual(["ok", "ok", "limited"]);
});

it("exceeds the limit across two cities", async () => {
  expect(await sendRequests([paris, tokyo, paris], 2)).toEqual(["ok", "ok", "ok"]);
});

it("throws on two requests within one second", async () => {
  expect(await sendRequests([paris, paris], 0)).toEqual([
    "ok",
    expect.stringMatching(/KV PUT failed: 429/),
  ]);
});
