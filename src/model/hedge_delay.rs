//! Decides how long to wait on a slow read before hedging it with a second request.

use std::borrow::Cow;
use std::fmt;
use std::hash::Hash;

use rustc_hash::FxHashMap;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{F64Deserializer, I64Deserializer, MapAccessDeserializer, StrDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use edgelag_base::{Duration, Probability};
use edgelag_stats::{Resolution, RunningQuantile};

/// The hedging delay: a fixed time or a measured quantile.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum HedgeAfter {
    /// Hedges after a fixed delay.
    Time(Duration),
    /// Hedges once a read is slower than this quantile of earlier reads. The level must be strictly
    /// between 0 and 1.
    Quantile(Probability),
}

/// A hedging delay based on measured latencies.
#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum MeasuredSpec {
    /// Quantile of the read latencies measured so far in the trial; above 0 and below 1. Clients
    /// track latency per client group and location, and each coordinator tracks its own quorum
    /// reads. Hedging starts after 100 reads. Dean and Barroso (The tail at scale, CACM
    /// 56(2), 2013) use 0.95, which adds about 5% load.
    Quantile(Probability),
}

impl HedgeAfter {
    /// Returns an error message if the setting is invalid.
    pub fn validation_error(self) -> Option<String> {
        match self {
            HedgeAfter::Quantile(q) if q == Probability::ZERO || q == Probability::ONE => {
                Some(format!(
                    "`quantile` is {}; it must be greater than 0 and less than 1",
                    q.as_f64()
                ))
            }
            HedgeAfter::Quantile(_) | HedgeAfter::Time(_) => None,
        }
    }
}

/// Deserializes a duration string or a quantile table. Bare numbers are also forwarded to
/// [`Duration`], whose error message suggests a unit.
struct HedgeAfterVisitor;

impl<'de> Visitor<'de> for HedgeAfterVisitor {
    type Value = HedgeAfter;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a time such as \"40ms\", or { quantile = 0.95 }")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<HedgeAfter, E> {
        Duration::deserialize(StrDeserializer::new(text)).map(HedgeAfter::Time)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<HedgeAfter, E> {
        Duration::deserialize(I64Deserializer::new(number)).map(HedgeAfter::Time)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<HedgeAfter, E> {
        Duration::deserialize(F64Deserializer::new(number)).map(HedgeAfter::Time)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<HedgeAfter, A::Error> {
        let MeasuredSpec::Quantile(q) = MeasuredSpec::deserialize(MapAccessDeserializer::new(map))?;
        Ok(HedgeAfter::Quantile(q))
    }
}

impl<'de> Deserialize<'de> for HedgeAfter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<HedgeAfter, D::Error> {
        deserializer.deserialize_any(HedgeAfterVisitor)
    }
}

impl JsonSchema for HedgeAfter {
    fn schema_name() -> Cow<'static, str> {
        "HedgeAfter".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let time = generator.subschema_for::<Duration>();
        let measured = generator.subschema_for::<MeasuredSpec>();
        json_schema!({ "anyOf": [time, measured] })
    }
}

/// The minimum number of reads to record before hedging on a quantile estimate.
const MIN_READS: u64 = 100;

/// Tracks read latency in histograms with about 1% resolution. Each `Measurer`, such as a
/// coordinator, gets its own histogram.
#[derive(Debug)]
pub struct LatencyQuantiles<Measurer> {
    histograms: FxHashMap<Measurer, ReadHistogram>,
}

#[derive(Debug)]
struct ReadHistogram {
    /// Unweighted sample count.
    reads: u64,
    latencies: RunningQuantile,
}

// Deriving this would add an unnecessary `Measurer: Default` bound.
impl<Measurer> Default for LatencyQuantiles<Measurer> {
    fn default() -> LatencyQuantiles<Measurer> {
        LatencyQuantiles {
            histograms: FxHashMap::default(),
        }
    }
}

impl<Measurer: Copy + Eq + Hash> LatencyQuantiles<Measurer> {
    /// Records a latency sample that represents `weight` reads.
    pub fn record(&mut self, measurer: Measurer, latency: Duration, weight: u64) {
        let histogram = self
            .histograms
            .entry(measurer)
            .or_insert_with(|| ReadHistogram {
                reads: 0,
                latencies: RunningQuantile::new(Resolution::Coarse),
            });
        histogram.reads += 1;
        histogram.latencies.record_times(latency.as_nanos(), weight);
    }

    /// Returns the current hedging delay, or `None` if `after` is a quantile and `measurer` has too
    /// few samples.
    pub fn hedge_delay(&self, measurer: Measurer, after: HedgeAfter) -> Option<Duration> {
        let q = match after {
            HedgeAfter::Time(delay) => return Some(delay),
            HedgeAfter::Quantile(q) => q,
        };

        let ReadHistogram { reads, latencies } = self.histograms.get(&measurer)?;
        if *reads < MIN_READS {
            return None;
        }
        latencies.quantile(q.as_f64()).map(Duration::from_nanos)
    }
}
