//! A random order of many keys that needs no memory.

use crate::base::RngStream;

/// A random permutation of the numbers below `count`: a Feistel cipher over a power of four,
/// applied until the result is below `count` (J. Black, P. Rogaway, Ciphers with arbitrary finite
/// domains, CT-RSA 2002).
#[derive(Clone, Copy, Debug)]
pub struct Shuffle {
    count: u32,
    /// Number of bits of each half.
    half: u32,
    rounds: [RngStream; ROUNDS],
}

const ROUNDS: usize = 6;

impl Shuffle {
    /// Draws a permutation of the numbers below `count`, which is at least 1.
    pub fn new(count: u32, rng_stream: RngStream) -> Shuffle {
        let bits = u32::BITS - (count - 1).leading_zeros();
        let rounds = std::array::from_fn(|round| rng_stream.substream(round as u64));
        Shuffle {
            count,
            half: bits.div_ceil(2).max(1),
            rounds,
        }
    }

    /// The number at a position.
    pub fn at(&self, position: u32) -> u32 {
        let step = |number: u64| {
            self.rounds.iter().fold(number, |number, round| {
                let (left, right) = self.halves(number);
                right << self.half | left ^ self.mix(*round, right)
            })
        };
        self.repeat(position, step)
    }

    /// The position of a number.
    pub fn position(&self, number: u32) -> u32 {
        let step = |number: u64| {
            self.rounds.iter().rev().fold(number, |number, round| {
                let (left, right) = self.halves(number);
                (right ^ self.mix(*round, left)) << self.half | left
            })
        };
        self.repeat(number, step)
    }

    fn halves(&self, number: u64) -> (u64, u64) {
        (number >> self.half, number & ((1 << self.half) - 1))
    }

    fn mix(&self, round: RngStream, half: u64) -> u64 {
        round.substream(half).bits() >> (u64::BITS - self.half)
    }

    /// Applies `step` until the result is below `count`.
    fn repeat(&self, number: u32, step: impl Fn(u64) -> u64) -> u32 {
        let mut number = step(u64::from(number));
        while number >= u64::from(self.count) {
            number = step(number);
        }
        number as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each number has one position, and `position` inverts `at`.
    #[test]
    fn each_number_has_one_position() {
        for count in [1, 2, 3, 5, 64, 65, 1_000, 70_000] {
            let shuffle = Shuffle::new(count, RngStream::of_trial(1, count));
            let mut seen = vec![false; count as usize];
            for position in 0..count {
                let number = shuffle.at(position);
                assert!(
                    !std::mem::replace(&mut seen[number as usize], true),
                    "{count}: {number} twice"
                );
                assert_eq!(shuffle.position(number), position, "{count}");
            }
        }
    }

    /// Over many permutations each number is equally often first: within five standard deviations
    /// of a binomial share.
    #[test]
    fn each_number_is_first_equally_often() {
        const DRAWS: u32 = 20_000;
        for count in [2, 3, 10, 17] {
            let mut first = vec![0u32; count as usize];
            (0..DRAWS).for_each(|draw| {
                first[Shuffle::new(count, RngStream::of_trial(2, draw)).at(0) as usize] += 1;
            });
            let p = 1.0 / f64::from(count);
            let sd = (f64::from(DRAWS) * p * (1.0 - p)).sqrt();
            for times in first {
                assert!(
                    (f64::from(times) - f64::from(DRAWS) * p).abs() < 5.0 * sd,
                    "{count}: {times}"
                );
            }
        }
    }
}
