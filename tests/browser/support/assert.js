// Assertion helpers that supplement node:assert.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

/** Timeout for all waits, long enough for a simulation to finish on a heavily loaded machine. */
export const TIMEOUT_MS = 120_000;
const RETRY_INTERVAL_MS = 50;

export function assertIncludes(text, substring) {
  assert.ok(text.includes(substring), `expected "${substring}" in "${text}"`);
}

export function assertNear(actual, expected, tolerance, label) {
  const isNear = Math.abs(actual - expected) < tolerance;
  assert.ok(isNear, `${label}: expected ${expected} ± ${tolerance}, found ${actual}`);
}

/** Retries `assertion` until it passes. Rethrows the last failure on timeout. */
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
