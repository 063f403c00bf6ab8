//! Describes a namespace's keyspace: key count, popularity, and value sizes.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{I64Deserializer, MapAccessDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use edgelag_base::dist::Dist;
use edgelag_base::{Bytes, InitialVersions, InputError, KeyId, Probability, RngStream};

use super::popularity::{Popularity, PopularitySpec};

const MAX_KEYS: u64 = 100_000_000;

/// Value size cap (1 PiB), which gives heavy-tailed size distributions a finite mean.
pub(super) const MAX_VALUE_SIZE: Bytes = Bytes::new(1 << 50);

/// Number of keys sampled to estimate the largest value size.
const SAMPLED_SIZES: u32 = 1_000;

/// Largest key count for which value sizes are summed exactly. With more keys, computing the sum
/// would take longer than running many trials, and the result would barely differ from its expected
/// value.
const MAX_SUMMED_KEYS: u32 = 1_000_000;

/// The keys in a namespace.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KeysSpec {
    /// Number of keys, 1 to 100 million. Default when replaying traces: the number of keys in the
    /// traces.
    pub(crate) count: Option<u64>,
    /// How operations are distributed across keys; default `uniform`.
    #[serde(default)]
    pub(crate) popularity: PopularitySpec,
    /// Value size, sampled once per key; default 1 kB.
    #[serde(default = "one_kilobyte")]
    pub(crate) size: Dist<Bytes>,
    /// Fraction of keys that exist when a trial starts. Reading any other key returns "not found"
    /// until it is first written. Default: all, or as many as the deletes leave in the long run.
    pub(crate) existing: Option<Probability>,
}

impl KeysSpec {
    /// Creates a spec with the given `count` and defaults for everything else.
    fn new(count: Option<u64>) -> KeysSpec {
        KeysSpec {
            count,
            popularity: PopularitySpec::Uniform,
            size: one_kilobyte(),
            existing: None,
        }
    }
}

fn one_kilobyte() -> Dist<Bytes> {
    Dist::constant(Bytes::new(1_000))
}

/// A namespace's validated keyspace.
#[derive(Clone, Debug)]
pub struct Keys {
    count: u32,
    /// Whether the scenario specifies `count`.
    has_explicit_count: bool,
    popularity: Popularity,
    size: Dist<Bytes>,
    /// Set if `size` is a constant distribution.
    constant_size: Option<Bytes>,
    mean_size: f64,
    /// Value sizes from traces, indexed by key. These override `size`.
    traced_sizes: Arc<[Option<Bytes>]>,
    existing: Probability,
    /// `existing` as the scenario specifies it, if it does.
    explicit_existing: Option<Probability>,
    /// Expected number of unexpired values left by writes before time zero. Excludes the values
    /// that `existing` accounts for.
    expiring_values: f64,
}

impl TryFrom<KeysSpec> for Keys {
    type Error = InputError;

    fn try_from(spec: KeysSpec) -> Result<Keys, InputError> {
        // Without an explicit count, assume the maximum until the traces are loaded.
        let count = spec.count.unwrap_or(MAX_KEYS);
        if !(1..=MAX_KEYS).contains(&count) {
            return Err(InputError::new(format!(
                "`count` is {count}; it must be from 1 to {MAX_KEYS}"
            )));
        }
        let count = count as u32;

        let constant_size = spec.size.as_constant();
        let mean_size = match constant_size {
            Some(size) => size.as_u64() as f64,
            None => spec.size.clamped_mean(MAX_VALUE_SIZE),
        };

        Ok(Keys {
            count,
            has_explicit_count: spec.count.is_some(),
            popularity: spec.popularity.for_key_count(count)?,
            size: spec.size,
            constant_size,
            mean_size,
            traced_sizes: Arc::default(),
            existing: spec.existing.unwrap_or(Probability::ONE),
            explicit_existing: spec.existing,
            expiring_values: 0.0,
        })
    }
}

/// Used when a namespace has no key settings. The key count then comes from traces.
impl Default for Keys {
    fn default() -> Keys {
        Keys::try_from(KeysSpec::new(None)).expect("the defaults are valid")
    }
}

/// Deserializes either a bare key count or a full [`KeysSpec`] table.
struct KeysVisitor;

impl<'de> Visitor<'de> for KeysVisitor {
    type Value = KeysSpec;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a number of keys or a table such as { count = 1000 }")
    }

    fn visit_i64<E: Error>(self, count: i64) -> Result<KeysSpec, E> {
        let count = u64::deserialize(I64Deserializer::new(count))?;
        Ok(KeysSpec::new(Some(count)))
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<KeysSpec, A::Error> {
        KeysSpec::deserialize(MapAccessDeserializer::new(table))
    }
}

impl<'de> Deserialize<'de> for Keys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Keys, D::Error> {
        let spec = deserializer.deserialize_any(KeysVisitor)?;
        Keys::try_from(spec).map_err(D::Error::custom)
    }
}

impl JsonSchema for Keys {
    fn schema_name() -> Cow<'static, str> {
        "Keys".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let count = generator.subschema_for::<u64>();
        let table = generator.subschema_for::<KeysSpec>();
        json_schema!({ "anyOf": [count, table], "x-short-for": "count" })
    }
}

impl Keys {
    /// Rebuilds the keyspace with `count` keys, discarding any value sizes from traces.
    ///
    /// # Errors
    /// Fails if `count` is 0 or exceeds 100 million.
    pub fn with_count(self, count: usize) -> Result<Keys, InputError> {
        Keys::try_from(KeysSpec {
            count: Some(count as u64),
            popularity: self.popularity.spec(),
            size: self.size,
            existing: self.explicit_existing,
        })
    }

    /// Overrides value sizes with those recorded in traces. `traced_sizes` is indexed by key and
    /// may cover only a prefix of the keyspace.
    #[must_use]
    pub fn with_sizes(mut self, traced_sizes: &[Option<Bytes>]) -> Keys {
        if traced_sizes.iter().any(Option::is_some) {
            self.traced_sizes = traced_sizes.into();
        }
        self
    }

    /// Returns the key count, from 1 to 100 million. Key IDs start at 0.
    pub fn count(&self) -> usize {
        self.count as usize
    }

    /// Returns `true` if the scenario specifies the key count instead of inferring it from traces.
    pub fn has_explicit_count(&self) -> bool {
        self.has_explicit_count
    }

    /// Returns the distribution of operations across keys.
    pub fn popularity(&self) -> &Popularity {
        &self.popularity
    }

    /// Returns the value size for `key`. Uses the traced size if there is one, and otherwise
    /// samples a size deterministically from `namespace_stream`.
    #[inline]
    pub fn size(&self, key: KeyId, namespace_stream: RngStream) -> Bytes {
        if let Some(&Some(size)) = self.traced_sizes.get(key.index()) {
            return size;
        }
        match self.constant_size {
            Some(size) => size,
            None => self
                .size
                .sample_once(namespace_stream.substream(u64::from(key.0))),
        }
    }

    /// Returns the approximate mean value size in bytes, ignoring sizes from traces.
    pub fn mean_size(&self) -> f64 {
        self.mean_size
    }

    /// Returns the approximate length-biased mean in bytes: the expected size of the value
    /// containing a randomly chosen byte. The result is at least [`Keys::mean_size`].
    pub fn length_biased_mean_size(&self) -> f64 {
        self.size.length_biased_mean(MAX_VALUE_SIZE)
    }

    /// Estimates the largest value size from the first 1,000 keys. Uses a fixed RNG stream, so
    /// every trial gets the same estimate.
    pub fn largest_size(&self) -> Bytes {
        let stream = RngStream::for_trial(0, 0);
        (0..self.count.min(SAMPLED_SIZES))
            .map(|key| self.size(KeyId(key), stream))
            .max()
            .unwrap_or_default()
    }

    /// Returns the fraction of keys that exist when a trial starts.
    pub fn existing_fraction(&self) -> Probability {
        self.existing
    }

    /// Returns the scenario's own `existing`, before any values expire or are deleted.
    pub fn explicit_existing(&self) -> Option<Probability> {
        self.explicit_existing
    }

    /// Adjusts the initial state for expiration and deletes by keeping only `fraction` (0 to 1) of the
    /// preexisting keys. `unexpired_keys` is the expected number of keys that still hold an
    /// expiring value written before time zero.
    pub fn keep_existing(&mut self, fraction: f64, unexpired_keys: f64) {
        self.expiring_values = unexpired_keys * (1.0 - fraction);
        self.existing =
            Probability::new(self.existing.as_f64() * fraction).unwrap_or(self.existing);
    }

    /// Samples which keys exist when a trial starts, using the namespace's RNG stream.
    pub fn initial_versions(&self, namespace_stream: RngStream) -> InitialVersions {
        InitialVersions {
            existing: self.existing,
            rng_stream: namespace_stream,
        }
    }

    /// Returns the total bytes stored when a trial starts. Above one million keys, only traced keys
    /// are summed individually, and the rest contribute their expected size.
    pub fn initial_bytes(&self, namespace_stream: RngStream) -> u128 {
        let summed_keys = if self.count <= MAX_SUMMED_KEYS {
            self.count
        } else {
            self.count.min(self.traced_sizes.len() as u32)
        };

        let versions = self.initial_versions(namespace_stream);
        let sum: u128 = (0..summed_keys)
            .map(KeyId)
            .filter(|&key| !versions.get(key).is_absent())
            .map(|key| u128::from(self.size(key, namespace_stream).as_u64()))
            .sum();
        let remaining_values = f64::from(self.count - summed_keys) * self.existing.as_f64();
        sum + ((remaining_values + self.expiring_values) * self.mean_size).round() as u128
    }
}

/// Checks key samples against their theoretical distributions.
#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use edgelag_base::Duration;
    use edgelag_base::Time;
    use edgelag_base::dist::DistSpec;

    const DRAWS: u32 = 200_000;

    /// Ten keys, where the next key becomes the newest (and most popular) every second.
    const LATEST: &str = "count = 10\npopularity.latest = { zipf = 1.0, every = '1s' }";
    /// Four keys, two of which get 90% of operations.
    const HOT_SPOT: &str = "count = 4\npopularity.hot-spot = { keys = '50%', operations = '90%' }";

    fn parse(text: &str) -> Keys {
        toml::from_str(text).unwrap()
    }

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// Returns each key's relative frequency over `DRAWS` samples.
    fn sampled_fractions(keys: &Keys, now: Time) -> Vec<f64> {
        let mut rng = RngStream::for_trial(2, 0).rng();
        let mut counts = vec![0u32; keys.count()];
        for _ in 0..DRAWS {
            counts[keys.popularity().sample(now, &mut rng)] += 1;
        }

        counts
            .iter()
            .map(|&count| f64::from(count) / f64::from(DRAWS))
            .collect()
    }

    /// Asserts that a sampled fraction is within four standard deviations of `expected`.
    #[track_caller]
    fn assert_close(sampled: f64, expected: f64) {
        let std_dev = (expected * (1.0 - expected) / f64::from(DRAWS)).sqrt();
        assert!(
            (sampled - expected).abs() <= 4.0 * std_dev,
            "{sampled} for {expected}"
        );
    }

    /// The number of distinct keys in 5,000 draws must match `expected_distinct` within five
    /// standard deviations, given a variance of at most 1/4 per key.
    #[test]
    fn distinct_key_count_matches_prediction() {
        for text in [
            "count = 3_000",
            "count = 3_000\npopularity.zipf = 0.99",
            "count = 50_000\npopularity.zipf = 0.7",
            "count = 3_000\npopularity.hot-spot = { keys = 0.01, operations = 0.5 }",
        ] {
            let keys = parse(text);
            let mut rng = RngStream::for_trial(3, 0).rng();
            let distinct: BTreeSet<KeyId> = (0..5_000)
                .map(|_| keys.popularity().sample(Time::ZERO, &mut rng))
                .collect();

            let actual = distinct.len() as f64;
            let predicted = keys.popularity().expected_distinct(5_000.0, Duration::ZERO);
            assert!(
                (actual - predicted).abs() < 2.5 * predicted.sqrt(),
                "{actual} for {predicted}: {text}"
            );
        }
    }

    /// The two hot keys split 90% (45% each), and the eight cold keys split the rest (1.25% each).
    #[test]
    fn hot_spot_gets_configured_fraction() {
        let keys = parse("count = 10\npopularity.hot-spot = { keys = '20%', operations = '90%' }");
        let fractions = sampled_fractions(&keys, Time::ZERO);

        let (hot, cold) = fractions.split_at(2);
        for &fraction in hot {
            assert_close(fraction, 0.45);
        }
        for &fraction in cold {
            assert_close(fraction, 0.0125);
        }
    }

    /// The newest key advances once per second, so key 6 must be the most popular at 6.5 s. Key 5
    /// ranks second and gets half as much traffic.
    #[test]
    fn newest_keys_are_most_popular() {
        let fractions = sampled_fractions(&parse(LATEST), Time::ZERO + millis(6_500));

        let harmonic: f64 = (1..=10).map(|rank| 1.0 / f64::from(rank)).sum();
        assert_close(fractions[6], 1.0 / harmonic);
        assert_close(fractions[5], 0.5 / harmonic);
        assert_close(fractions[7], 0.1 / harmonic);
    }

    /// Checks each key's traffic fraction against a hand calculation. The Zipf weights 1, 1/2, and
    /// 1/3 sum to 11/6. In the hot-spot case, two of four keys split 90% of the traffic.
    #[test]
    fn key_fractions_match_distribution() {
        for (text, expected_fractions) in [
            ("count = 4", vec![0.25; 4]),
            (
                "count = 3\npopularity.zipf = 1.0",
                vec![6.0 / 11.0, 3.0 / 11.0, 2.0 / 11.0],
            ),
            (HOT_SPOT, vec![0.45, 0.45, 0.05, 0.05]),
        ] {
            let keys = parse(text);
            for (key, expected) in (0..).zip(expected_fractions) {
                let fraction = keys.popularity().fraction(KeyId(key), Time::ZERO);
                assert!((fraction - expected).abs() < 1e-15, "{text}: {key}");
            }
        }
    }

    /// Predicted key fractions must match sampled frequencies, even at negative times. The ten keys
    /// wrap around every 10 s, so -3.5 s and 6.5 s have the same newest key.
    #[test]
    fn time_varying_fractions_match_samples() {
        let keys = parse(LATEST);
        let later = Time::ZERO + millis(6_500);

        for now in [later, later.earlier_by(millis(10_000))] {
            let fractions = sampled_fractions(&keys, now);
            for key in (0..10).map(KeyId) {
                assert_close(fractions[key], keys.popularity().fraction(key, now));
            }
        }
    }

    fn hottest_keys_fraction(text: &str, key_fraction: f64) -> f64 {
        let keys = parse(text);
        keys.popularity()
            .hottest_keys_fraction(key_fraction)
            .unwrap()
    }

    /// Sums i^-s over `1..=ranks`, smallest term first.
    fn total_weight(ranks: u32, exponent: f64) -> f64 {
        (1..=ranks)
            .rev()
            .map(|rank| f64::from(rank).powf(-exponent))
            .sum()
    }

    /// Checks the hottest keys' combined traffic fraction. The top two of four Zipf keys get (1 +
    /// 1/2) / (25/12). In the hot-spot case, two keys split 90% and the third adds 5%. The
    /// million-key case is checked against a direct sum.
    #[test]
    fn hottest_keys_get_expected_fraction() {
        for (text, key_fraction, expected) in [
            ("count = 4\npopularity.zipf = 1.0", 0.5, 18.0 / 25.0),
            ("count = 200", 0.01, 0.01),
            (HOT_SPOT, 0.25, 0.45),
            (HOT_SPOT, 0.75, 0.95),
        ] {
            let fraction = hottest_keys_fraction(text, key_fraction);
            assert!((fraction - expected).abs() < 1e-12, "{fraction}: {text}");
        }

        let fraction = hottest_keys_fraction("count = 1_000_000\npopularity.zipf = 0.9", 0.01);
        let expected = total_weight(10_000, 0.9) / total_weight(1_000_000, 0.9);
        assert!((fraction - expected).abs() < 1e-9, "{fraction}");
    }

    #[test]
    fn configured_key_fraction_exists_initially() {
        let keys = parse("count = 10_000\nexisting = '30%'");
        let initial = keys.initial_versions(RngStream::for_trial(3, 0));
        let existing = (0..10_000)
            .filter(|&key| !initial.get(KeyId(key)).is_absent())
            .count();

        // Allow four binomial standard deviations: 3,000 ± 4 · √(10,000 · 0.3 · 0.7).
        assert!((2_817..=3_183).contains(&existing), "{existing}");
    }

    /// Half the keys exist, averaging 2 kB each, so both the exact sum and the estimate must come
    /// to 1 kB per key. With a million keys, the total has a standard deviation of 1,000 · √3 kB,
    /// or 0.17%. The tolerance is four standard deviations.
    #[test]
    fn initial_bytes_estimate_matches_exact_sum() {
        for count in [1_000_000, 1_000_001, 100_000_000] {
            let mean = Bytes::new(2_000);
            let spec = KeysSpec {
                size: Dist::new(DistSpec::Exponential { mean }).unwrap(),
                ..toml::from_str(&format!("count = {count}\nexisting = 0.5")).unwrap()
            };
            let keys = Keys::try_from(spec).unwrap();
            let per_key = keys.initial_bytes(RngStream::for_trial(3, 0)) as f64 / f64::from(count);
            assert!((per_key - 1_000.0).abs() < 7.0, "{per_key} for {count}");
        }
    }
}
