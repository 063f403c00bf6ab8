// Leaves the slow tests that aren't on a main path to `.ci/run nightly`, which sets TIER=nightly.

/** Test options that skip a test outside the nightly tier. */
export const NIGHTLY = { skip: process.env.TIER !== "nightly" && "runs nightly" };

/** The seed that `.ci/run` gives every randomized test. */
export const SEED = Number(process.env.PROPTEST_RNG_SEED ?? 0);
