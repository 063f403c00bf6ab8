//! The time to live of cache entries: a duration, a distribution, or `"never"`.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, RngStream, Time, Version};

/// The TTL of entries that do not expire.
const NEVER: &str = "never";

/// The times to live of the entries of a tier.
#[derive(Clone, Debug)]
pub struct Ttl {
    /// The mean TTL; the TTL of every entry if it is not random. [`Duration::MAX`] for `"never"`.
    pub mean: Duration,
    /// The longest TTL, as estimated from random draws.
    pub longest: Duration,
    /// Whether the scenario sets no `ttl`, not even `"never"`.
    pub is_omitted: bool,
    /// The distribution from which each entry draws; `None` if all TTLs are equal.
    distribution: Option<Dist<Duration>>,
}

/// The longest TTL of a distribution is estimated as the maximum of this many draws.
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

        // A fixed stream gives the same estimate for all seeds and trials.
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
    /// Entries do not expire.
    fn never() -> Ttl {
        Ttl::from(Dist::constant(Duration::MAX))
    }

    /// The default, with which other rules must end the entries.
    pub(super) fn omitted() -> Ttl {
        Ttl {
            is_omitted: true,
            ..Ttl::never()
        }
    }

    /// Whether entries do not expire.
    pub fn is_never(&self) -> bool {
        self.mean == Duration::MAX
    }

    /// Whether each entry draws its own TTL.
    pub fn is_random(&self) -> bool {
        self.distribution.is_some()
    }

    /// A TTL that at most one of this many `entries` exceeds.
    pub fn tail_bound(&self, entries: f64) -> Duration {
        self.distribution
            .as_ref()
            .map_or(self.longest, |ttl| ttl.tail_bound(entries))
    }

    /// The time to live of the entry of a key that is stored at `now`.
    #[inline]
    pub(super) fn draw(&self, cache_stream: RngStream, key: KeyId, now: Time) -> Duration {
        let Some(distribution) = &self.distribution else {
            return self.mean;
        };

        let key_stream = cache_stream.substream(u64::from(key.0));
        distribution.sample_once(key_stream.substream(now.label()))
    }
}

/// How long an entry lasts at most after its fill, whatever its TTL; [`Duration::MAX`] for no
/// limit.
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
    /// The limit for an entry with this version.
    #[inline]
    pub(super) fn for_version(self, version: Version) -> Duration {
        if version.is_absent() {
            self.not_found
        } else {
            self.value
        }
    }
}

/// Reads `"never"`, and leaves all else to [`Dist`], with its errors.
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
