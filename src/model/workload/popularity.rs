//! Models key popularity, which determines how often each key is accessed.

use std::ops::Range;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::math::{exp_m1, pow};
use edgelag_base::{Duration, InputError, KeyId, Probability, Rng, Time};

use super::zipf::Zipf;

/// How operations are distributed across keys.
#[derive(Clone, Copy, PartialEq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PopularitySpec {
    /// All keys are equally popular.
    #[default]
    Uniform,
    /// Zipf distribution: the i-th key's popularity is proportional to i^-s. The value is the
    /// exponent s, 0 to 20.
    Zipf(f64),
    /// Hot spot: a set of hot keys gets a fixed fraction of all operations. Popularity is uniform
    /// within the hot set and within the cold set.
    HotSpot {
        /// Fraction of keys that are hot.
        keys: Probability,
        /// Fraction of operations that access hot keys.
        operations: Probability,
    },
    /// Favors recent keys: the i-th newest key's popularity is proportional to i^-s. The keys take
    /// turns being the newest, advancing once per `every`.
    Latest {
        /// Exponent s, 0 to 20.
        zipf: f64,
        /// How often the next key becomes the newest.
        every: Duration,
    },
}

impl PopularitySpec {
    /// Builds the distribution for `count` keys. `count` must be at least 1.
    ///
    /// # Errors
    /// Fails if the Zipf exponent isn't between 0 and 20, or if a `Latest` spec's `every` interval
    /// is zero.
    pub fn for_key_count(self, count: u32) -> Result<Popularity, InputError> {
        let distribution = match self {
            PopularitySpec::Uniform => KeyDistribution::Uniform,
            PopularitySpec::Zipf(exponent) => KeyDistribution::Zipf(checked_zipf(count, exponent)?),
            PopularitySpec::HotSpot { keys, operations } => {
                let hot_keys = (keys.as_f64() * f64::from(count)).round() as u32;
                let hot_keys = hot_keys.clamp(1, count);
                KeyDistribution::HotSpot {
                    hot_keys,
                    hot_fraction: if hot_keys == count {
                        1.0
                    } else {
                        operations.as_f64()
                    },
                }
            }
            PopularitySpec::Latest { zipf, every } => {
                if every == Duration::ZERO {
                    return Err(InputError::new("`every` must be longer than 0s"));
                }
                KeyDistribution::Latest {
                    zipf: checked_zipf(count, zipf)?,
                    every,
                }
            }
        };

        Ok(Popularity {
            count,
            spec: self,
            distribution,
        })
    }
}

fn checked_zipf(count: u32, exponent: f64) -> Result<Zipf, InputError> {
    if !(0.0..=20.0).contains(&exponent) {
        return Err(InputError::new(format!(
            "the exponent of `zipf` is {exponent}; it must be between 0 and 20"
        )));
    }
    Ok(Zipf::new(count, exponent))
}

/// A validated popularity distribution over a fixed number of keys.
#[derive(Clone, Debug)]
pub struct Popularity {
    /// Number of keys.
    count: u32,
    spec: PopularitySpec,
    distribution: KeyDistribution,
}

#[derive(Clone, Debug)]
enum KeyDistribution {
    Uniform,
    /// Key 0 has rank 1, key 1 has rank 2, and so on.
    Zipf(Zipf),
    /// The first `hot_keys` keys get `hot_fraction` of the operations, or all operations if every
    /// key is hot.
    HotSpot {
        hot_keys: u32,
        hot_fraction: f64,
    },
    /// Zipf by recency, with the newest key at rank 1. The newest key advances round-robin,
    /// wrapping back to key 0.
    Latest {
        zipf: Zipf,
        every: Duration,
    },
}

impl Popularity {
    /// Returns the key count, which is at least 1.
    pub fn count(&self) -> u32 {
        self.count
    }

    /// Returns the spec that this distribution was built from.
    pub fn spec(&self) -> PopularitySpec {
        self.spec
    }

    /// Returns `true` if key popularity shifts over time.
    pub fn is_time_varying(&self) -> bool {
        matches!(self.distribution, KeyDistribution::Latest { .. })
    }

    /// Samples the key for an operation that starts at `now`.
    #[inline]
    pub fn sample(&self, now: Time, rng: &mut Rng) -> KeyId {
        let key = match self.distribution {
            KeyDistribution::Uniform => rng.random_range(0..self.count),
            KeyDistribution::Zipf(ref zipf) => zipf.sample(rng) - 1,
            KeyDistribution::HotSpot {
                hot_keys,
                hot_fraction,
            } => {
                if hot_keys == self.count || rng.random::<f64>() < hot_fraction {
                    rng.random_range(0..hot_keys)
                } else {
                    rng.random_range(hot_keys..self.count)
                }
            }
            KeyDistribution::Latest { ref zipf, every } => {
                let age = zipf.sample(rng) - 1;
                self.newest_minus(age, now, every)
            }
        };
        KeyId(key)
    }

    /// Fills `keys` with one sample per operation, using the corresponding entries in `times` and
    /// `rngs`. This is a faster equivalent of calling [`Popularity::sample`] in a loop.
    pub fn sample_batch(&self, times: &[Time], rngs: &mut [Rng], keys: &mut [KeyId]) {
        if let KeyDistribution::Zipf(zipf) = &self.distribution {
            zipf.sample_batch(rngs, |index, rank| keys[index] = KeyId(rank - 1));
            return;
        }

        for ((&now, rng), key) in times.iter().zip(rngs).zip(keys) {
            *key = self.sample(now, rng);
        }
    }

    /// Returns the fraction of operations that access `key` at time `now`, from 0 to 1.
    pub fn fraction(&self, key: KeyId, now: Time) -> f64 {
        match self.distribution {
            KeyDistribution::Uniform => 1.0 / f64::from(self.count),
            KeyDistribution::Zipf(ref zipf) => zipf.probability(key.0 + 1),
            KeyDistribution::HotSpot {
                hot_keys,
                hot_fraction,
            } => {
                if key.0 < hot_keys {
                    hot_fraction / f64::from(hot_keys)
                } else {
                    (1.0 - hot_fraction) / f64::from(self.count - hot_keys)
                }
            }
            KeyDistribution::Latest { ref zipf, every } => {
                let age = self.newest_minus(key.0, now, every);
                zipf.probability(age + 1)
            }
        }
    }

    fn fraction_at_rank(&self, rank: u32) -> f64 {
        match &self.distribution {
            KeyDistribution::Latest { zipf, .. } => zipf.probability(rank + 1),
            _ => self.fraction(KeyId(rank), Time::ZERO),
        }
    }

    /// Converts a key to its age, or an age to its key, by subtracting it from the newest key
    /// modulo the key count. For example, if key 7 is the newest at `now`, key 5 has age 7 − 5 = 2,
    /// and age 2 is key 7 − 2 = 5.
    #[inline]
    fn newest_minus(&self, key_or_age: u32, now: Time, every: Duration) -> u32 {
        let newest = now.period(every);
        (newest - i64::from(key_or_age)).rem_euclid(i64::from(self.count)) as u32
    }

    /// Splits the keyspace into contiguous buckets within which popularity varies by at most 25%.
    /// Keys with negligible traffic all share the last bucket.
    ///
    /// Returns each bucket's first key in ascending order, starting with 0. For `latest`
    /// popularity, the values are zero-based recency ranks instead of key IDs.
    pub fn bucket_starts(&self) -> Vec<u32> {
        const RATIO: f64 = 1.25;
        /// Keys below this access probability are effectively never sampled in any trial.
        const NEGLIGIBLE: f64 = 1e-18;

        let mut starts = vec![0];
        if let KeyDistribution::HotSpot { hot_keys, .. } = self.distribution {
            starts.push(hot_keys);
        }
        if let PopularitySpec::Zipf(exponent) | PopularitySpec::Latest { zipf: exponent, .. } =
            self.spec
        {
            let growth = pow(RATIO, 1.0 / exponent);
            let mut key = 0;
            while key < self.count && self.fraction_at_rank(key) > NEGLIGIBLE {
                // Key k has rank k + 1, so truncating gives the first key whose rank exceeds
                // `growth` times the current key's rank.
                key = (f64::from(key + 1) * growth) as u32;
                starts.push(key);
            }
        }
        starts.retain(|&key| key < self.count);
        starts
    }

    /// Approximates the mean of `value` over all requests. Calls `value` once per popularity
    /// bucket, passing the bucket's rank range and per-key request fraction.
    pub fn mean_over_requests(&self, value: impl Fn(&Range<u32>, f64) -> f64) -> f64 {
        let mut boundaries = self.bucket_starts();
        boundaries.push(self.count);

        let (mut sum, mut requests) = (0.0, 0.0);
        for &[start, end] in boundaries.array_windows() {
            let per_key = self.fraction_at_rank(u32::midpoint(start, end - 1));
            let fraction = per_key * f64::from(end - start);
            sum += fraction * value(&(start..end), per_key);
            requests += fraction;
        }
        sum / requests
    }

    /// Estimates how many distinct keys are accessed by the given number of `operations`, all
    /// starting within `window`.
    pub fn expected_distinct(&self, operations: f64, window: Duration) -> f64 {
        let count = f64::from(self.count);
        match self.distribution {
            KeyDistribution::Uniform => expected_distinct_uniform(count, operations),
            KeyDistribution::Zipf(ref zipf) => zipf.expected_distinct(operations),
            KeyDistribution::HotSpot {
                hot_keys,
                hot_fraction,
            } => {
                let hot_keys = f64::from(hot_keys);
                let hot = expected_distinct_uniform(hot_keys, hot_fraction * operations);
                let cold =
                    expected_distinct_uniform(count - hot_keys, (1.0 - hot_fraction) * operations);
                hot + cold
            }
            KeyDistribution::Latest { ref zipf, every } => {
                // Start with the estimate for fixed Zipf ranks, then add one for each key that
                // becomes the newest during `window`. Cap the sum at the uniform estimate, since no
                // distribution touches more keys.
                let new_keys = window.as_secs_f64() / every.as_secs_f64();
                (zipf.expected_distinct(operations) + new_keys)
                    .min(expected_distinct_uniform(count, operations))
            }
        }
    }

    /// Returns the fraction of operations that go to the hottest `key_fraction` of keys (at least
    /// one key). Returns `None` if popularity shifts over time.
    pub fn hottest_keys_fraction(&self, key_fraction: f64) -> Option<f64> {
        let count = f64::from(self.count);
        let top_keys = (key_fraction * count).clamp(1.0, count).round();

        match self.distribution {
            KeyDistribution::Uniform => Some(top_keys / count),
            KeyDistribution::Zipf(ref zipf) => Some(zipf.cdf(top_keys as u32)),
            KeyDistribution::HotSpot {
                hot_keys,
                hot_fraction,
            } => {
                let hot_keys = f64::from(hot_keys);

                let hot_coverage = (top_keys / hot_keys).min(1.0);
                let cold_coverage = if top_keys > hot_keys {
                    (top_keys - hot_keys) / (count - hot_keys)
                } else {
                    0.0
                };
                Some(hot_fraction * hot_coverage + (1.0 - hot_fraction) * cold_coverage)
            }
            KeyDistribution::Latest { .. } => None,
        }
    }
}

/// Estimates the number of distinct keys accessed under uniform popularity, using the Poisson
/// approximation keys · (1 − e^(−operations / keys)).
fn expected_distinct_uniform(keys: f64, operations: f64) -> f64 {
    -keys * exp_m1(-operations / keys.max(1.0))
}
