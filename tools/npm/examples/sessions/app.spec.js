// An ordinary test suite with no knowledge of locations, caches, or edgelag.
import { SELF } from "cloudflare:test";
import { expect, it } from "vitest";

const call = (method, path, { token = undefined, body = undefined } = {}) =>
  SELF.fetch(`https://example.com${path}`, {
    method,
    body,
    headers: token ? { Authorization: `Bearer ${token}` } : {},
  });

it("shows a published notice", async () => {
  const published = ["Welcome"];
  for (const body of ["Maintenance at noon", "Maintenance has begun", "Maintenance has ended"]) {
    await call("PUT", "/notice", { body });
    published.push(body);
    expect(published).toContain(await (await call("GET", "/notice")).text());
  }
});

it("rejects an unknown token", async () => {
  expect((await call("GET", "/account", { token: "guessed" })).status).toBe(401);
});

it("ends a session at sign-out", async () => {
  const { token } = await (await call("POST", "/sign-in", { body: "ada" })).json();
  expect(await (await call("GET", "/account", { token })).json()).toEqual({ user: "ada" });
  await call("POST", "/sign-out", { token });
  expect((await call("GET", "/account", { token })).status).toBe(401);
});
