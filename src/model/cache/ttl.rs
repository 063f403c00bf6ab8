//! Parses and samples cache TTLs, which can be a duration, a distribution, or `"never"`.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, RngStream, Time, Version};

/// The scenario keyword that disables expiry.
const NEVER: &str = "never";

/// A tier's time to live: fixed, jittered, or infinite.
#[derive(Clone, Debug)]
pub struct Ttl {
    /// The mean TTL, or the exact TTL if there's no jitter. [`Duration::MAX`] represents `"never"`.
    pub mean: Duration,
    /// The maximum TTL. With jitter, this is estimated by sampling.
    pub longest: Duration,
    /// Whether the scenario omitted `ttl`. An explicit `"never"` doesn't count.
    pub is_omitted: bool,
    /// The per-entry TTL distribution, or `None` for a fixed TTL.
    distribution: Option<Dist<Duration>>,
}

/// The sample size for estimating a TTL distribution's maximum.
const LONGEST_TTL_SAMPLES: usize = 1_000;

impl From<Dist<Duration>> for Ttl {
    fn from(dist: Dist<Duration>) -> Ttl {
        if let Some(ttl) = dist.as_constant() {
            return Ttl {
                mean: ttl,
                longest: ttl,
                is_omitted: false,
                distribution: None,
            };
        }

        // Use a fixed RNG stream so that the estimate doesn't depend on the seed or trial.
        let mut rng = RngStream::for_trial(0, 0).rng();
        let longest = (0..LONGEST_TTL_SAMPLES)
            .map(|_| dist.sample(&mut rng))
            .max()
            .unwrap_or_default();

        Ttl {
            mean: Duration::from_nanos_f64(dist.clamped_mean(longest)),
            longest,
            is_omitted: false,
            distribution: Some(dist),
        }
    }
}

impl Ttl {
    /// Returns the per-entry TTL distribution, or `None` for a fixed TTL.
    pub fn distribution(&self) -> Option<&Dist<Duration>> {
        self.distribution.as_ref()
    }

    fn never() -> Ttl {
        Ttl::from(Dist::constant(Duration::MAX))
    }

    /// Returns the infinite TTL that applies when the scenario omits `ttl`.
    pub(super) fn omitted() -> Ttl {
        Ttl {
            is_omitted: true,
            ..Ttl::never()
        }
    }

    /// Returns whether the TTL is infinite.
    pub fn is_never(&self) -> bool {
        self.mean == Duration::MAX
    }

    /// Returns whether the TTL is sampled per entry.
    pub fn is_random(&self) -> bool {
        self.distribution.is_some()
    }

    /// Returns a TTL that each entry exceeds with probability at most `1 / entries`.
    pub fn tail_bound(&self, entries: f64) -> Duration {
        self.distribution
            .as_ref()
            .map_or(self.longest, |ttl| ttl.tail_bound(entries))
    }

    /// Samples the TTL for an entry stored under `key` at `now`.
    #[inline]
    pub(super) fn draw(&self, cache_stream: RngStream, key: KeyId, now: Time) -> Duration {
        let Some(distribution) = &self.distribution else {
            return self.mean;
        };

        let key_stream = cache_stream.substream(u64::from(key.0));
        distribution.sample_once(key_stream.substream(now.label()))
    }
}

/// An upper bound on an entry's TTL, measured from its fill. [`Duration::MAX`] means uncapped.
#[derive(Clone, Copy, Debug)]
pub struct TtlCap {
    pub(super) value: Duration,
    pub(super) not_found: Duration,
}

impl Default for TtlCap {
    fn default() -> TtlCap {
        TtlCap {
            value: Duration::MAX,
            not_found: Duration::MAX,
        }
    }
}

impl TtlCap {
    /// Returns the TTL cap for `version`. Negative entries have their own cap.
    #[inline]
    pub(super) fn for_version(self, version: Version) -> Duration {
        if version.is_absent() {
            self.not_found
        } else {
            self.value
        }
    }
}

/// Parses `"never"` and delegates everything else to [`Dist`], preserving its error messages.
struct TtlVisitor;

impl<'de> Visitor<'de> for TtlVisitor {
    type Value = Ttl;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a duration, a distribution of durations, or \"never\"")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Ttl, E> {
        if text == NEVER {
            return Ok(Ttl::never());
        }
        Dist::deserialize(text.into_deserializer()).map(Ttl::from)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Ttl, E> {
        Dist::deserialize(number.into_deserializer()).map(Ttl::from)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Ttl, E> {
        Dist::deserialize(number.into_deserializer()).map(Ttl::from)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Ttl, A::Error> {
        Dist::deserialize(MapAccessDeserializer::new(map)).map(Ttl::from)
    }
}

impl<'de> Deserialize<'de> for Ttl {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Ttl, D::Error> {
        deserializer.deserialize_any(TtlVisitor)
    }
}

impl JsonSchema for Ttl {
    fn schema_name() -> Cow<'static, str> {
        "Ttl".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let never = json_schema!({
            "description": "Entries do not expire.",
            "type": "string",
            "const": NEVER,
        });
        json_schema!({ "anyOf": [generator.subschema_for::<Dist<Duration>>(), never] })
    }
}
