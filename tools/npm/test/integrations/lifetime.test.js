// When a store ends, and which failure it explains. The expected values are the promises of the
// guide.
import { staleKV } from "edgelag/vitest";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";

async function readStale({ paris, tokyo }, key) {
  await tokyo.get(key);
  await paris.put(key, "new");
  return tokyo.get(key);
}

const shared = await staleKV();
let own;

test("a test uses its own store and a shared one", async () => {
  own = await staleKV();
  await shared.paris.put("key", "shared");
  expect(await own.paris.get("key")).toBe(null);
});

test("only its own store has ended", async () => {
  await expect(own.paris.get("key")).rejects.toThrow("has ended");
  expect(await shared.paris.get("key")).toBe("shared");
});

describe("a store of beforeEach", () => {
  beforeEach(async () => {
    own = await staleKV();
  });

  test("works with fake timers and a replaced fetch", async ({ onTestFinished }) => {
    vi.useFakeTimers();
    vi.stubGlobal("fetch", () => expect.unreachable());
    onTestFinished(() => {
      vi.useRealTimers();
      vi.unstubAllGlobals();
    });
    expect(await readStale(own, "key")).toBe(null);
  });
});

describe("concurrent tests", () => {
  let hasWritten;
  const written = new Promise((resolve) => (hasWritten = resolve));

  test.concurrent("keep their store when another one ends", async () => {
    await shared.log();
    const { paris } = await staleKV();
    await paris.put("key", "kept");
    hasWritten();
    await new Promise((resolve) => setTimeout(resolve, 300));
    expect(await paris.get("key")).toBe("kept");
  });

  test.concurrent("end first", () => written);
});

describe("failures", () => {
  const messages = {};
  afterAll(() => {
    for (const key of ["a", "b"]) expect(messages[key]).toContain(`Stale read of "${key}"`);
  });

  for (const key of ["a", "b"]) {
    test.concurrent.fails(
      `get the explanation of their own read of ${key}`,
      async ({ onTestFinished, task }) => {
        // These hooks run in reverse order.
        onTestFinished(() => {
          messages[key] = task.result.errors[0].message;
        });
        expect(await readStale(await staleKV({ onTestFinished }), key)).toBe("new");
      },
    );
  }
});
