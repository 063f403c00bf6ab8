// Assertions that node:assert lacks.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

/** The limit for any wait. It is generous because pages wait for simulations on busy machines. */
export const TIMEOUT_MS = 120_000;
const RETRY_INTERVAL_MS = 50;

export function assertIncludes(text, part) {
  assert.ok(text.includes(part), `expected "${part}" in "${text}"`);
}

export function assertNear(actual, expected, tolerance, what) {
  const isNear = Math.abs(actual - expected) < tolerance;
  assert.ok(isNear, `${what}: expected ${expected} ± ${tolerance}, found ${actual}`);
}

/** Retries an assertion until it passes. On a timeout, it reports the last failure. */
export async function eventually(assertion) {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await assertion();
    } catch (error) {
      if (!(error instanceof assert.AssertionError) || performance.now() > deadline) throw error;
    }
    await setTimeout(RETRY_INTERVAL_MS);
  }
}
