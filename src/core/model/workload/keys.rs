//! The keys of a namespace: number, popularity and value sizes.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use super::popularity::{Popularity, PopularitySpec};
use crate::base::{Bytes, KeyId, Probability, RngStream, Time, defaults};
use crate::dist::Dist;

/// Keys of a namespace.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeysSpec {
    /// Number of keys, 1 to 100 million. Default for replayed traces: the number of keys in them.
    pub count: Option<u64>,
    /// Popularity: how operations are distributed over the keys; default `uniform`.
    #[serde(default)]
    pub popularity: PopularitySpec,
    /// Value size, drawn once for each key; default 1 kB.
    #[serde(default = "one_kilobyte")]
    pub size: Dist<Bytes>,
    /// Share of the keys that exist at the start of a trial; default 1. Reads of other keys return
    /// "not found" until the first write.
    #[serde(default = "defaults::all")]
    pub existing: Probability,
}

fn one_kilobyte() -> Dist<Bytes> {
    Dist::constant(Bytes::new(1_000))
}

/// The checked keys of a namespace.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "KeysSpec")]
#[schemars(with = "KeysSpec")]
pub struct Keys {
    count: u32,
    /// Whether the scenario sets the number of keys.
    is_counted: bool,
    popularity: Popularity,
    size: Dist<Bytes>,
    /// The value size, if it is the same for all keys.
    same_size: Option<Bytes>,
    mean_size: f64,
    /// Value sizes from traces, by key.
    known: Arc<[Option<Bytes>]>,
    existing: Probability,
}

const MAX_KEYS: u64 = 100_000_000;
/// Number of keys whose sizes are drawn to find the largest value.
const SAMPLED_SIZES: u32 = 1_000;

impl TryFrom<KeysSpec> for Keys {
    type Error = String;

    fn try_from(spec: KeysSpec) -> Result<Keys, String> {
        // The number is unknown until the traces have been read, so assume the maximum.
        let count = spec.count.unwrap_or(MAX_KEYS);
        if count == 0 || count > MAX_KEYS {
            return Err(format!(
                "`count` is {count}; it must be from 1 to {MAX_KEYS}"
            ));
        }
        let count = count as u32;
        let same_size = spec.size.as_constant();
        let mean_size = same_size.map(|size| size.as_u64() as f64);
        let mean_size = mean_size.unwrap_or_else(|| spec.size.clamped_mean(Bytes::new(1 << 50)));
        Ok(Keys {
            count,
            is_counted: spec.count.is_some(),
            popularity: spec.popularity.over(count)?,
            size: spec.size,
            same_size,
            mean_size,
            known: Arc::default(),
            existing: spec.existing,
        })
    }
}

/// The keys of a namespace without settings; traces determine the number.
impl Default for Keys {
    fn default() -> Keys {
        let spec = KeysSpec {
            count: None,
            popularity: PopularitySpec::Uniform,
            size: one_kilobyte(),
            existing: Probability::ONE,
        };
        Keys::try_from(spec).expect("the defaults are valid")
    }
}

impl Keys {
    /// The number of keys.
    pub fn count(&self) -> usize {
        self.count as usize
    }

    /// How operations are distributed over the keys.
    pub fn popularity(&self) -> &Popularity {
        &self.popularity
    }

    /// Whether the scenario sets the number of keys; otherwise traces determine it.
    pub fn is_counted(&self) -> bool {
        self.is_counted
    }

    /// Replaces the number of keys.
    ///
    /// # Errors
    /// The number is out of range.
    pub fn with_count(self, count: usize) -> Result<Keys, String> {
        let Keys {
            popularity,
            size,
            existing,
            ..
        } = self;
        let popularity = popularity.spec();
        Keys::try_from(KeysSpec {
            count: Some(count as u64),
            popularity,
            size,
            existing,
        })
    }

    /// The number of keys in the hottest 1 %, rounded up. These are the first keys. Returns 0 if no
    /// key is hotter than the others, or if popularity changes with time.
    pub fn hottest(&self) -> u32 {
        let relative_popularity =
            self.popularity().share(KeyId(0), Time::ZERO) * f64::from(self.count);
        if relative_popularity < 1.0 + 1e-6 || self.popularity().changes() {
            0
        } else {
            self.count.div_ceil(100)
        }
    }

    /// Sets the known value sizes of the first keys.
    pub fn with_sizes(self, known_sizes: &[Option<Bytes>]) -> Keys {
        if known_sizes.iter().any(Option::is_some) {
            Keys {
                known: known_sizes.into(),
                ..self
            }
        } else {
            self
        }
    }

    /// The value size of a key, drawn from the random stream of the namespace.
    #[inline]
    pub fn size(&self, key: KeyId, namespace: RngStream) -> Bytes {
        if let Some(&Some(size)) = self.known.get(key.index()) {
            return size;
        }
        match self.same_size {
            Some(size) => size,
            None => self.size.first_of(namespace.substream(u64::from(key.0))),
        }
    }

    /// The mean size of a value in bytes, approximately.
    pub fn mean_size(&self) -> f64 {
        self.mean_size
    }

    /// The size of the largest value, approximately: that of the first keys, drawn once for all
    /// trials.
    pub fn largest_size(&self) -> Bytes {
        let stream = RngStream::of_trial(0, 0);
        let sizes = (0..self.count.min(SAMPLED_SIZES)).map(|key| self.size(KeyId(key), stream));
        sizes.max().unwrap_or_default()
    }

    /// Share of the keys that exist at the start of a trial.
    pub fn existing(&self) -> Probability {
        self.existing
    }

    /// Whether a key exists at the start of a trial, drawn from the random stream of the namespace.
    pub fn exists(&self, key: KeyId, namespace: RngStream) -> bool {
        self.existing
            .occurs(namespace.substream(u64::from(key.0) | 1 << 32).bits())
    }
}

#[cfg(test)]
mod tests;
