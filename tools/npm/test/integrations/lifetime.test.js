// Checks that stores close at the right time and attach explanations to the right test, as
// documented in the user guide.
import { staleKV } from "edgelag/vitest";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";

async function readStale({ paris, tokyo }, key) {
  await tokyo.get(key);
  await paris.put(key, "new");
  return tokyo.get(key);
}

const shared = await staleKV();
let testStore;

test("a per-test store is isolated from a shared store", async () => {
  testStore = await staleKV();
  await shared.paris.put("key", "shared");
  expect(await testStore.paris.get("key")).toBe(null);
});

test("only the per-test store closes after the test", async () => {
  await expect(testStore.paris.get("key")).rejects.toThrow("has ended");
  expect(await shared.paris.get("key")).toBe("shared");
});

describe("a store created in beforeEach", () => {
  beforeEach(async () => {
    testStore = await staleKV();
  });

  test("works with fake timers and a stubbed fetch", async ({ onTestFinished }) => {
    vi.useFakeTimers();
    vi.stubGlobal("fetch", () => expect.unreachable());
    onTestFinished(() => {
      vi.useRealTimers();
      vi.unstubAllGlobals();
    });
    expect(await readStale(testStore, "key")).toBe(null);
  });
});

describe("concurrent tests", () => {
  let signalWritten;
  const written = new Promise((resolve) => (signalWritten = resolve));

  test.concurrent("keep their store when another test finishes", async () => {
    await shared.log();
    const { paris } = await staleKV();
    await paris.put("key", "kept");
    signalWritten();
    await new Promise((resolve) => setTimeout(resolve, 300));
    expect(await paris.get("key")).toBe("kept");
  });

  test.concurrent("finish first", () => written);
});

describe("failures", () => {
  const messages = {};
  afterAll(() => {
    for (const key of ["a", "b"]) expect(messages[key]).toContain(`Stale read of "${key}"`);
  });

  for (const key of ["a", "b"]) {
    test.concurrent.fails(
      `explain their own stale read of ${key}`,
      async ({ onTestFinished, task }) => {
        // Hooks run in reverse order, so this one sees the explanation that staleKV appends.
        onTestFinished(() => {
          messages[key] = task.result.errors[0].message;
        });
        expect(await readStale(await staleKV({ onTestFinished }), key)).toBe("new");
      },
    );
  }
});
