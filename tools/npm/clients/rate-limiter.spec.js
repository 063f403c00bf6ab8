import { WorkersKVStore } from "@hono-rate-limiter/cloudflare";
import { Hono } from "hono";
import { rateLimiter } from "hono-rate-limiter";
import { expect, it } from "vitest";
import { advance, paris, tokyo } from "./store.js";

/**
 * Sends one request for each city, with a pause after each. The limit is two requests in ten
 * minutes.
 */
async function answers(cities, pause) {
  const texts = [];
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
    const answer = await app.request("/");
    texts.push(answer.status === 429 ? "limited" : await answer.text());
    await advance(pause);
  }
  return texts;
}

it("limits requests that are further apart than caches last", async () => {
  expect(await answers([paris, tokyo, paris], 61)).toEqual(["ok", "ok", "limited"]);
});

it("lets too many requests pass in two cities", async () => {
  expect(await answers([paris, tokyo, paris], 2)).toEqual(["ok", "ok", "ok"]);
});

it("throws at the second request within a second", async () => {
  expect(await answers([paris, paris], 0)).toEqual([
    "ok",
    expect.stringMatching(/KV PUT failed: 429/),
  ]);
});
