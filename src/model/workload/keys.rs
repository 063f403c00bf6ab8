//! The keys of a namespace: number, popularity and value sizes.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{I64Deserializer, MapAccessDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use edgelag_base::dist::Dist;
use edgelag_base::{Bytes, InitialVersions, InputError, KeyId, Probability, RngStream, defaults};

use super::popularity::{Popularity, PopularitySpec};

const MAX_KEYS: u64 = 100_000_000;

/// The largest value size: 1 PiB. It keeps the mean of a heavy-tailed distribution finite.
pub(super) const MAX_VALUE_SIZE: Bytes = Bytes::new(1 << 50);

/// Number of keys whose sizes are drawn to find the largest value.
const SAMPLED_SIZES: u32 = 1_000;

/// Up to this number of keys, their total size is a sum over all of them. Beyond it, the sum would
/// take longer than many trials, and would be close to its expectation.
const MAX_SUMMED_KEYS: u32 = 1_000_000;

/// Keys of a namespace.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KeysSpec {
    /// Number of keys, 1 to 100 million. Default for replayed traces: the number of keys in them.
    pub(crate) count: Option<u64>,
    /// Popularity: how operations are distributed over the keys; default `uniform`.
    #[serde(default)]
    pub(crate) popularity: PopularitySpec,
    /// Value size, drawn once for each key; default 1 kB.
    #[serde(default = "one_kilobyte")]
    pub(crate) size: Dist<Bytes>,
    /// Share of the keys that exist at the start of a trial; default 1. Reads of other keys return
    /// "not found" until the first write.
    #[serde(default = "defaults::all")]
    pub(crate) existing: Probability,
}

impl KeysSpec {
    /// The defaults for all keys but `count`.
    fn new(count: Option<u64>) -> KeysSpec {
        KeysSpec {
            count,
            popularity: PopularitySpec::Uniform,
            size: one_kilobyte(),
            existing: Probability::ONE,
        }
    }
}

fn one_kilobyte() -> Dist<Bytes> {
    Dist::constant(Bytes::new(1_000))
}

/// The checked keys of a namespace.
#[derive(Clone, Debug)]
pub struct Keys {
    count: u32,
    /// Whether the scenario sets the number of keys.
    has_explicit_count: bool,
    popularity: Popularity,
    size: Dist<Bytes>,
    /// The value size, if it is the same for all keys.
    constant_size: Option<Bytes>,
    mean_size: f64,
    /// Value sizes from traces, by key. They take precedence over `size`.
    traced_sizes: Arc<[Option<Bytes>]>,
    existing: Probability,
    /// The expected number of further values at time zero, which were written before it and expire.
    expiring_values: f64,
}

impl TryFrom<KeysSpec> for Keys {
    type Error = InputError;

    fn try_from(spec: KeysSpec) -> Result<Keys, InputError> {
        // The number is unknown until the traces have been read, so assume the maximum.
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
            existing: spec.existing,
            expiring_values: 0.0,
        })
    }
}

/// The keys of a namespace without settings; traces determine the number.
impl Default for Keys {
    fn default() -> Keys {
        Keys::try_from(KeysSpec::new(None)).expect("the defaults are valid")
    }
}

/// Reads a number of keys, or a [`KeysSpec`].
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
    /// Replaces the number of keys, and forgets the sizes from traces.
    ///
    /// # Errors
    /// The number is not between 1 and 100 million.
    pub fn with_count(self, count: usize) -> Result<Keys, InputError> {
        Keys::try_from(KeysSpec {
            count: Some(count as u64),
            popularity: self.popularity.spec(),
            size: self.size,
            existing: self.existing,
        })
    }

    /// Sets the value sizes that traces give for the first keys.
    #[must_use]
    pub fn with_sizes(mut self, traced_sizes: &[Option<Bytes>]) -> Keys {
        if traced_sizes.iter().any(Option::is_some) {
            self.traced_sizes = traced_sizes.into();
        }
        self
    }

    /// The number of keys, 1 to 100 million. They are numbered from 0.
    pub fn count(&self) -> usize {
        self.count as usize
    }

    /// Whether the scenario sets the number of keys; otherwise traces determine it.
    pub fn has_explicit_count(&self) -> bool {
        self.has_explicit_count
    }

    /// How operations are distributed over the keys.
    pub fn popularity(&self) -> &Popularity {
        &self.popularity
    }

    /// The value size of a key: from a trace, or else drawn from the random stream of the
    /// namespace. The same stream always gives the same size.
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

    /// The mean size of a value in bytes, approximately. Sizes from traces do not count.
    pub fn mean_size(&self) -> f64 {
        self.mean_size
    }

    /// The mean size in bytes of the value to which a random byte belongs, approximately. It is at
    /// least [`Keys::mean_size`].
    pub fn length_biased_mean_size(&self) -> f64 {
        self.size.length_biased_mean(MAX_VALUE_SIZE)
    }

    /// An estimate of the largest value size: the maximum over the first 1,000 keys. Their sizes
    /// are drawn from a fixed stream, so the estimate is the same for all trials.
    pub fn largest_size(&self) -> Bytes {
        let stream = RngStream::for_trial(0, 0);
        (0..self.count.min(SAMPLED_SIZES))
            .map(|key| self.size(KeyId(key), stream))
            .max()
            .unwrap_or_default()
    }

    /// Share of the keys that exist at the start of a trial.
    pub fn existing_fraction(&self) -> Probability {
        self.existing
    }

    /// Lets only this `share`, from 0 to 1, of the existing keys exist at the start of a trial.
    /// Earlier writes that expire have given `written` keys a value by then.
    pub fn keep_existing(&mut self, fraction: f64, unexpired_keys: f64) {
        self.expiring_values = unexpired_keys * (1.0 - fraction);
        self.existing =
            Probability::new(self.existing.as_f64() * fraction).unwrap_or(self.existing);
    }

    /// Which keys exist at the start of a trial, drawn from the random stream of the namespace.
    pub fn initial_versions(&self, namespace_stream: RngStream) -> InitialVersions {
        InitialVersions {
            existing: self.existing,
            rng_stream: namespace_stream,
        }
    }

    /// The size of all values at the start of a trial, in bytes. With more than a million keys,
    /// those without a size from a trace count with their expectation.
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

/// Compares the sampled keys with the theoretical distributions.
#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use edgelag_base::Duration;
    use edgelag_base::Time;
    use edgelag_base::dist::DistSpec;

    const DRAWS: u32 = 200_000;

    /// A new key every second, among ten.
    const LATEST: &str = "count = 10\npopularity.latest = { zipf = 1.0, every = '1s' }";
    /// Two of four keys receive 90%.
    const HOT_SPOT: &str = "count = 4\npopularity.hot-spot = { keys = '50%', operations = '90%' }";

    fn parse(text: &str) -> Keys {
        toml::from_str(text).unwrap()
    }

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// The share of the draws for each key.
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

    /// Tolerance: four standard deviations of a sampled share.
    #[track_caller]
    fn assert_close(sampled: f64, expected: f64) {
        let std_dev = (expected * (1.0 - expected) / f64::from(DRAWS)).sqrt();
        assert!(
            (sampled - expected).abs() <= 4.0 * std_dev,
            "{sampled} for {expected}"
        );
    }

    /// Tolerance: five standard deviations; each key contributes a variance of at most 1/4.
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

    /// Two of ten keys receive 90%: 45% each, and 1.25% for each other key.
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

    /// After 6 s with a new key every second, key 6 is the newest of ten and the most popular; key
    /// 5 receives half as much.
    #[test]
    fn newest_keys_are_most_popular() {
        let fractions = sampled_fractions(&parse(LATEST), Time::ZERO + millis(6_500));

        let harmonic: f64 = (1..=10).map(|rank| 1.0 / f64::from(rank)).sum();
        assert_close(fractions[6], 1.0 / harmonic);
        assert_close(fractions[5], 0.5 / harmonic);
        assert_close(fractions[7], 0.1 / harmonic);
    }

    /// By hand: 1, 1/2 and 1/3 of 11/6; two of four keys with 90%.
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

    /// If popularity changes, shares per key agree with samples. This also holds before time zero:
    /// at -3.5 s the newest key is the same as at 6.5 s, ten keys later.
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

    /// The sum of i^-s over the first ranks, from the smallest term to the largest.
    fn total_weight(ranks: u32, exponent: f64) -> f64 {
        (1..=ranks)
            .rev()
            .map(|rank| f64::from(rank).powf(-exponent))
            .sum()
    }

    /// By hand: 1 + 1/2 of 25/12; two of four hot keys with 90%, then a third key with 5%. The
    /// long distribution is summed directly.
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

        // 3,000 ± 4 · √(10,000 · 0.3 · 0.7)
        assert!((2_817..=3_183).contains(&existing), "{existing}");
    }

    /// Half of the keys have 2 kB on average. The sum over a million keys has a standard deviation
    /// of 1,000 · √3 kB, which is 0.17%; the tolerance is four of them.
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
