//! Shuffles a large keyspace in constant memory by computing positions on demand.

use edgelag_base::RngStream;

const ROUNDS: usize = 6;

/// A pseudorandom permutation of `0..count`.
///
/// A Feistel cipher permutes a domain whose size is `count` rounded up to a power of four. Cycle
/// walking then re-encrypts any out-of-range result until it falls below `count` (J. Black and P.
/// Rogaway, Ciphers with arbitrary finite domains, CT-RSA 2002).
#[derive(Clone, Copy, Debug)]
pub struct Shuffle {
    count: u32,
    /// Half the cipher's block size, in bits.
    half_bits: u32,
    round_keys: [RngStream; ROUNDS],
}

impl Shuffle {
    /// Creates a random permutation of `0..count`. `count` must be at least 1.
    pub fn new(count: u32, rng_stream: RngStream) -> Shuffle {
        let bits = (count - 1).bit_width();
        Shuffle {
            count,
            half_bits: bits.div_ceil(2).max(1),
            round_keys: std::array::from_fn(|round| rng_stream.substream(round as u64)),
        }
    }

    /// Returns the element at `position`. Both the position and the result are in `0..count`.
    pub fn at(&self, position: u32) -> u32 {
        self.walk_cycle(position, Shuffle::encrypt)
    }

    /// Returns the position of `element`. This is the inverse of [`Shuffle::at`].
    pub fn position(&self, element: u32) -> u32 {
        self.walk_cycle(element, Shuffle::decrypt)
    }

    /// Applies `cipher` until the result is below `count`.
    fn walk_cycle(&self, start: u32, cipher: impl Fn(&Shuffle, u64) -> u64) -> u32 {
        let mut block = cipher(self, u64::from(start));
        while block >= u64::from(self.count) {
            block = cipher(self, block);
        }
        block as u32
    }

    fn encrypt(&self, mut block: u64) -> u64 {
        for &key in &self.round_keys {
            let (left, right) = self.split(block);
            block = self.join(right, left ^ self.round_function(key, right));
        }
        block
    }

    fn decrypt(&self, mut block: u64) -> u64 {
        for &key in self.round_keys.iter().rev() {
            let (left, right) = self.split(block);
            block = self.join(right ^ self.round_function(key, left), left);
        }
        block
    }

    /// Splits `block` into its high and low halves.
    fn split(&self, block: u64) -> (u64, u64) {
        let mask = (1 << self.half_bits) - 1;
        (block >> self.half_bits, block & mask)
    }

    fn join(&self, left: u64, right: u64) -> u64 {
        (left << self.half_bits) | right
    }

    /// Hashes a half block to a `half_bits`-wide value.
    fn round_function(&self, key: RngStream, half: u64) -> u64 {
        key.substream(half).bits() >> (u64::BITS - self.half_bits)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_invertible_permutation() {
        for count in [1, 2, 3, 5, 64, 65, 1_000, 70_000] {
            let shuffle = Shuffle::new(count, RngStream::for_trial(1, count));
            let mut seen = vec![false; count as usize];

            for position in 0..count {
                let number = shuffle.at(position);
                assert!(!seen[number as usize], "{count}: {number} twice");
                seen[number as usize] = true;

                assert_eq!(shuffle.position(number), position, "{count}");
            }
        }
    }

    /// Checks that every element is equally likely to come first. Each element's tally is binomial
    /// and must be within five standard deviations of its mean.
    #[test]
    fn first_element_is_uniform() {
        const DRAWS: u32 = 20_000;

        for count in [2, 3, 10, 17] {
            let mut times_first = vec![0u32; count as usize];
            for draw in 0..DRAWS {
                let shuffle = Shuffle::new(count, RngStream::for_trial(2, draw));
                times_first[shuffle.at(0) as usize] += 1;
            }

            let probability = 1.0 / f64::from(count);
            let expected = f64::from(DRAWS) * probability;
            let std_dev = (expected * (1.0 - probability)).sqrt();
            for times in times_first {
                assert!(
                    (f64::from(times) - expected).abs() < 5.0 * std_dev,
                    "{count}: {times}"
                );
            }
        }
    }
}
