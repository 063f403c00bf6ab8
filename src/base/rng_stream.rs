//! Reproducible randomness that doesn't depend on execution order.
//!
//! With one shared generator, reordering two events would change their draws. Splittable streams
//! avoid this: each draw depends only on the scenario seed and on labels that identify its purpose.
//! For example, `RngStream::for_trial(7, 0).named("reader").substream(3)` always yields the same
//! numbers.

use std::convert::Infallible;

use rand::TryRng;
use rand::rand_core::utils;

/// A SplitMix64 generator (Steele, Lea, and Flood, "Fast splittable pseudorandom number
/// generators," OOPSLA 2014).
///
/// Seeding is free, which matters because most streams produce only a few numbers. The output is
/// identical on every platform.
#[derive(Clone, Debug)]
pub struct Rng(u64);

/// SplitMix64's state increment: 2⁶⁴ divided by the golden ratio.
const GOLDEN_GAMMA: u64 = 0x9E37_79B9_7F4A_7C15;

impl TryRng for Rng {
    type Error = Infallible;

    #[inline]
    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        self.try_next_u64().map(|bits| (bits >> 32) as u32)
    }

    #[inline]
    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        self.0 = self.0.wrapping_add(GOLDEN_GAMMA);
        Ok(mix(self.0))
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        utils::fill_bytes_via_next_word(bytes, || self.try_next_u64())
    }
}

/// A splittable seed. Streams form a tree in which children with different labels are independent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RngStream(u64);

impl RngStream {
    /// Returns the root stream for a trial.
    pub fn for_trial(seed: u64, trial: u32) -> RngStream {
        RngStream(mix(seed)).substream(u64::from(trial))
    }

    /// Derives a child stream. `label` identifies a purpose, an entity, or a sequence number.
    #[must_use]
    pub const fn substream(self, label: u64) -> RngStream {
        RngStream(mix(
            self.0 ^ label.wrapping_add(1).wrapping_mul(GOLDEN_GAMMA)
        ))
    }

    /// Derives a child stream from a name. Names are more stable than indices, so adding an entity
    /// to the scenario doesn't perturb existing draws.
    #[must_use]
    pub fn named(self, name: &str) -> RngStream {
        self.substream(fnv1a(name))
    }

    /// Creates a generator at the start of this stream.
    pub fn rng(self) -> Rng {
        Rng(self.0)
    }

    /// Returns 64 uniformly random bits without creating a generator. A given stream always returns
    /// the same bits.
    pub const fn bits(self) -> u64 {
        self.0
    }
}

/// Computes the 64-bit FNV-1a hash. Unlike `std`'s hashers, FNV is stable across Rust releases.
fn fnv1a(text: &str) -> u64 {
    const OFFSET_BASIS: u64 = 0xCBF2_9CE4_8422_2325;
    const PRIME: u64 = 0x0000_0100_0000_01B3;

    let mut hash = OFFSET_BASIS;
    for byte in text.bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(PRIME);
    }
    hash
}

/// Applies the SplitMix64 finalizer, a bijection in which every input bit affects every output bit.
const fn mix(x: u64) -> u64 {
    let x = (x ^ (x >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let x = (x ^ (x >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    x ^ (x >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::{Rng as _, RngExt};

    /// Checks the generator against the test vector for seed 1234567 from Rosetta Code,
    /// "Pseudo-random numbers/Splitmix64."
    #[test]
    fn matches_splitmix64_reference() {
        let mut rng = Rng(1_234_567);
        let numbers = [
            6_457_827_717_110_365_317,
            3_203_168_211_198_807_973,
            9_817_491_932_198_370_423,
        ];
        assert_eq!(numbers, std::array::from_fn(|_| rng.next_u64()));
    }

    /// Guards against accidental changes to the generator or seeding, which would alter every
    /// result. The golden values were recorded on 2026-12-20.
    #[test]
    fn fixed_seed_draws_are_stable() {
        let mut rng = RngStream::for_trial(7, 0)
            .named("reader")
            .substream(3)
            .rng();
        let draws: Vec<u32> = (0..4).map(|_| rng.random_range(0..1000)).collect();
        assert_eq!(draws, [162, 918, 828, 854]);
    }
}
