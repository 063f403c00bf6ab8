//! Seeded randomness and byte-level corruption, shared by all input formats.

use proptest::proptest;
use proptest::test_runner::{Config, RngSeed};
use rand::RngExt;

use edgelag_base::{Rng, RngStream};

pub fn seeded_rng(seed: u64) -> Rng {
    RngStream::for_trial(seed, 0).named("fuzz").rng()
}

/// Calls `test` once for each of `cases` seeds, passing a freshly seeded RNG. The seeds are
/// deterministic. Set `PROPTEST_RNG_SEED` to change them or `PROPTEST_CASES` to override the count.
///
/// # Panics
/// Panics if `test` panics.
pub fn for_each_seed(cases: u32, test: impl Fn(&mut Rng)) {
    let config = Config {
        cases,
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        // Shrinking is pointless, because a smaller seed doesn't produce a simpler input.
        max_shrink_iters: 0,
        ..Config::default()
    };
    proptest!(config, |(seed: u64)| test(&mut seeded_rng(seed)));
}

/// Picks a random element from `list`, which must not be empty.
pub fn one_of<'a, T>(list: &'a [T], rng: &mut Rng) -> &'a T {
    &list[rng.random_range(0..list.len())]
}

/// Corrupts text with up to five random edits. Each overwrites a byte, deletes or duplicates a
/// range, truncates, or inserts a syntax character.
pub fn corrupt_text(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..=5) {
        if bytes.is_empty() {
            return;
        }

        let start = rng.random_range(0..bytes.len());
        let end = (start + rng.random_range(0..200)).min(bytes.len());
        match rng.random_range(0..5) {
            0 => bytes[start] = rng.random(),
            1 => {
                bytes.drain(start..end);
            }
            2 => {
                let part = bytes[start..end].to_vec();
                bytes.splice(start..start, part);
            }
            3 => bytes.truncate(start),
            _ => {
                let syntax_char = *one_of(b"\"'[]{}=#.,\n\r\t\\\0-+eE0", rng);
                bytes.insert(start, syntax_char);
            }
        }
    }
}

/// Corrupts binary data by truncating it or by inserting, duplicating, or overwriting bytes.
/// Overwrites favor boundary values such as `0x7F` and `0xFF`.
pub fn corrupt_binary(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..4) {
        let start = rng.random_range(0..=bytes.len());
        match rng.random_range(0..4) {
            0 => bytes.truncate(start),
            1 => bytes.insert(start, rng.random()),
            2 => {
                let end = (start + 64).min(bytes.len());
                let part = bytes[start..end].to_vec();
                bytes.splice(start..start, part);
            }
            _ => {
                if let Some(byte) = bytes.get_mut(start) {
                    let values = [0, 1, 0x7F, 0x80, 0xFF, rng.random()];
                    *byte = *one_of(&values, rng);
                }
            }
        }
    }
}
