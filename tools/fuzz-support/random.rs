//! Random choices and damage that all kinds of input share.

use proptest::proptest;
use proptest::test_runner::{Config, RngSeed};
use rand::RngExt;

use edgelag_base::{Rng, RngStream};

pub fn seeded_rng(seed: u64) -> Rng {
    RngStream::for_trial(seed, 0).named("fuzz").rng()
}

/// Calls `test` with `cases` generators. They are the same on every run, unless `PROPTEST_RNG_SEED`
/// or `PROPTEST_CASES` is set.
///
/// # Panics
/// If `test` panics.
pub fn for_each_seed(cases: u32, test: impl Fn(&mut Rng)) {
    let config = Config {
        cases,
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        // A smaller seed doesn't give a simpler input.
        max_shrink_iters: 0,
        ..Config::default()
    };
    proptest!(config, |(seed: u64)| test(&mut seeded_rng(seed)));
}

/// A random item of a list that is not empty.
pub fn one_of<'a, T>(list: &'a [T], rng: &mut Rng) -> &'a T {
    &list[rng.random_range(0..list.len())]
}

/// Changes, removes, duplicates and inserts bytes of a text.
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

/// Cuts, inserts, duplicates and changes bytes, often to the ends of their range.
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
