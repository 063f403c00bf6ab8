//! Fuzzes scenario loading and simulation. Each input holds a scenario followed by the files it
//! references.

#![no_main]

mod trial;

use std::sync::LazyLock;

use edgelag_fuzz_support::{Input, Mutator, read_corpus, seeded_rng};

static CORPUS: LazyLock<Vec<Input>> = LazyLock::new(read_corpus);
static MUTATOR: LazyLock<Mutator> = LazyLock::new(|| Mutator::new(&CORPUS));

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    trial::check_and_run(&Input::from_bytes(bytes));
});

// Split evenly between structure-aware TOML mutations and libFuzzer's byte-level mutations.
libfuzzer_sys::fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    if seed.is_multiple_of(2) {
        let input = Input::from_bytes(&data[..size]);
        let mutated = MUTATOR.mutate(&input, &mut seeded_rng(seed.into()));
        if let Some(bytes) = mutated.as_ref().map(Input::to_bytes)
            && bytes.len() <= max_size
        {
            data[..bytes.len()].copy_from_slice(&bytes);
            return bytes.len();
        }
    }
    libfuzzer_sys::fuzzer_mutate(data, size, max_size)
});
