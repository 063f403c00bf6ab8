//! Random choices for generated scenarios, the same in each run.

use rand::distr::uniform::SampleUniform;
use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

pub(crate) const CITIES: [&str; 8] = ["FRA", "IAD", "SIN", "GRU", "SYD", "JNB", "NRT", "SJC"];

/// Random choices for one scenario.
pub(crate) struct Choices(Xoshiro256PlusPlus);

impl Choices {
    /// The choices for the `index`-th scenario of a test. Each generator has its own seed.
    pub(crate) fn new(seed: u64, test: &str, index: u64) -> Choices {
        let name = test.bytes().fold(0xCBF2_9CE4_8422_2325, |hash: u64, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01B3)
        });
        let bits = [0, name, index].into_iter().fold(mix(seed), |bits, label| {
            mix(bits ^ mix(label.wrapping_add(0x9E37_79B9_7F4A_7C15)))
        });
        Choices(Xoshiro256PlusPlus::seed_from_u64(bits))
    }

    /// A number from `least` to `most`. Another integer type gives other numbers.
    pub(crate) fn between<N: SampleUniform + PartialOrd>(&mut self, least: N, most: N) -> N {
        self.0.random_range(least..=most)
    }

    pub(crate) fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.random_range(0..choices.len())]
    }

    pub(crate) fn coin(&mut self) -> bool {
        self.0.random()
    }

    /// At most `count` of the names, in random order.
    pub(crate) fn some(&mut self, names: &[&'static str], count: usize) -> Vec<&'static str> {
        let mut names = names.to_vec();
        for at in (1..names.len()).rev() {
            names.swap(at, self.0.random_range(0..=at));
        }
        names.truncate(count);
        names
    }
}

/// A bijection whose output bits each depend on every input bit (the finaliser of SplitMix64). It
/// is repeated here so that random scenarios stay the same when the random numbers of the program
/// change.
const fn mix(x: u64) -> u64 {
    let x = (x ^ (x >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let x = (x ^ (x >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    x ^ (x >> 31)
}
