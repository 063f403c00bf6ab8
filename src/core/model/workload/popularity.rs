//! The popularity of keys: how operations are distributed over them.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::zipf::Zipf;
use crate::base::math::exp_m1;
use crate::base::{KeyId, Probability, Rng, Span, Time};

/// Distribution of operations over the keys.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PopularitySpec {
    /// All keys are equally popular.
    #[default]
    Uniform,
    /// Zipf distribution: the popularity of the i-th key is proportional to i^-s. The value is s, 0
    /// to 20.
    Zipf(f64),
    /// Hot spot: a share of the keys receives a share of the operations. Keys within each group are
    /// equally popular.
    HotSpot {
        /// Share of the keys that are hot.
        keys: Probability,
        /// Share of the operations on hot keys.
        operations: Probability,
    },
    /// New keys are the most popular: every `every`, another key becomes the newest. The popularity
    /// of the i-th newest key is proportional to i^-s.
    Latest {
        /// Exponent s, 0 to 20.
        zipf: f64,
        /// Interval at which another key becomes the newest.
        every: Span,
    },
}

/// A checked popularity for a number of keys.
#[derive(Clone, Debug)]
pub struct Popularity {
    /// Number of keys.
    count: u32,
    spec: PopularitySpec,
    choice: Choice,
}

#[derive(Clone, Debug)]
enum Choice {
    Uniform,
    Zipf(Zipf),
    HotSpot { hot: u32, share: f64 },
    Latest { age: Zipf, every: Span },
}

impl PopularitySpec {
    /// Applies the popularity to this number of keys, at least 1.
    ///
    /// # Errors
    /// A parameter is out of range.
    pub fn over(self, count: u32) -> Result<Popularity, String> {
        let choice = match self {
            PopularitySpec::Uniform => Choice::Uniform,
            PopularitySpec::Zipf(exponent) => Choice::Zipf(zipf(count, exponent)?),
            PopularitySpec::HotSpot { keys, operations } => {
                let hot = ((keys.as_f64() * f64::from(count)).round() as u32).clamp(1, count);
                Choice::HotSpot {
                    hot,
                    share: operations.as_f64(),
                }
            }
            PopularitySpec::Latest {
                zipf: exponent,
                every,
            } if every > Span::ZERO => Choice::Latest {
                age: zipf(count, exponent)?,
                every,
            },
            PopularitySpec::Latest { .. } => {
                return Err("`every` must be longer than 0s".to_owned());
            }
        };
        Ok(Popularity {
            count,
            spec: self,
            choice,
        })
    }
}

fn zipf(count: u32, exponent: f64) -> Result<Zipf, String> {
    if !(0.0..=20.0).contains(&exponent) {
        return Err(format!(
            "the exponent of `zipf` is {exponent}; it must lie between 0 and 20"
        ));
    }
    Ok(Zipf::new(count, exponent))
}

impl Popularity {
    /// Number of keys.
    pub fn count(&self) -> u32 {
        self.count
    }

    /// The popularity as written, without the number of keys.
    pub fn spec(&self) -> PopularitySpec {
        self.spec
    }

    /// Draws the key of an operation that begins at `now`.
    #[inline]
    pub fn sample(&self, now: Time, rng: &mut Rng) -> KeyId {
        KeyId(match &self.choice {
            Choice::Uniform => rng.random_range(0..self.count),
            Choice::Zipf(rank) => rank.sample(rng) - 1,
            Choice::HotSpot { hot, share }
                if *hot == self.count || rng.random::<f64>() < *share =>
            {
                rng.random_range(0..*hot)
            }
            Choice::HotSpot { hot, .. } => rng.random_range(*hot..self.count),
            Choice::Latest { age, every } => {
                let (newest, _) = now.period(*every);
                let age = i64::from(age.sample(rng) - 1);
                (newest - age).rem_euclid(i64::from(self.count)) as u32
            }
        })
    }

    /// Draws the keys of several operations, as [`Popularity::sample`] does. Each has its own time
    /// and generator.
    pub fn sample_each(&self, times: &[Time], rngs: &mut [Rng], keys: &mut [KeyId]) {
        match &self.choice {
            Choice::Zipf(rank) => {
                rank.sample_each(rngs, |index, rank| keys[index] = KeyId(rank - 1));
            }
            _ => {
                for ((now, rng), key) in times.iter().zip(rngs).zip(keys) {
                    *key = self.sample(*now, rng);
                }
            }
        }
    }

    /// The share of operations on a key at `now`.
    pub fn share(&self, key: KeyId, now: Time) -> f64 {
        let of_rank = |rank: &Zipf, at: u32| rank.weight(at + 1) * rank.largest_share();
        match &self.choice {
            Choice::Uniform => 1.0 / f64::from(self.count),
            Choice::Zipf(rank) => of_rank(rank, key.0),
            Choice::HotSpot { hot, .. } if *hot == self.count => 1.0 / f64::from(self.count),
            Choice::HotSpot { hot, share } if key.0 < *hot => share / f64::from(*hot),
            Choice::HotSpot { hot, share } => (1.0 - share) / f64::from(self.count - hot),
            Choice::Latest { age, every } => {
                let (newest, _) = now.period(*every);
                of_rank(
                    age,
                    (newest - i64::from(key.0)).rem_euclid(i64::from(self.count)) as u32,
                )
            }
        }
    }

    /// Whether the popularity of keys changes with time.
    pub fn changes(&self) -> bool {
        matches!(self.choice, Choice::Latest { .. })
    }

    /// The expected number of distinct keys that this many operations access, if all begin within
    /// `within`.
    pub fn distinct(&self, operations: f64, within: Span) -> f64 {
        let expected_distinct =
            |keys: f64, operations: f64| -keys * exp_m1(-operations / keys.max(1.0));
        let count = f64::from(self.count);
        match &self.choice {
            Choice::Uniform => expected_distinct(count, operations),
            Choice::Zipf(rank) => rank.distinct(operations),
            Choice::HotSpot { hot, share } => {
                let hot = f64::from(*hot);
                expected_distinct(hot, share * operations)
                    + expected_distinct(count - hot, (1.0 - share) * operations)
            }
            // The keys that are popular at the start, and every key that becomes the newest later.
            Choice::Latest { age, every } => {
                let newer = within.as_secs_f64() / every.as_secs_f64();
                (age.distinct(operations) + newer).min(expected_distinct(count, operations))
            }
        }
    }

    /// The share of operations on the most popular keys; `keys` is their share of all keys, and at
    /// least one key counts. `None` if popularity changes with time.
    pub fn share_of_hottest(&self, keys: f64) -> Option<f64> {
        let all = f64::from(self.count);
        let hottest = (keys * all).clamp(1.0, all).round();
        match &self.choice {
            Choice::Uniform => Some(hottest / all),
            Choice::Zipf(rank) => Some(rank.share_of_first(hottest as u32)),
            Choice::HotSpot { hot, share } => {
                let (hot, share) = (
                    f64::from(*hot),
                    if *hot == self.count { 1.0 } else { *share },
                );
                let others = if hottest > hot {
                    (hottest - hot) / (all - hot)
                } else {
                    0.0
                };
                Some(share * (hottest / hot).min(1.0) + (1.0 - share) * others)
            }
            Choice::Latest { .. } => None,
        }
    }
}
