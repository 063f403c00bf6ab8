//! Derives cache metrics from the hits and misses in a request log.

use std::collections::BTreeMap;

use edgelag_model::case::MetricName;

use super::RequestLog;
use super::period::Period;
use crate::measurements::{Measurements, Operation};
use crate::observation::{Observation, point_estimate, proportion_estimate};
use crate::outcome::CacheStatus;

#[derive(Default)]
struct Lookups {
    reads: f64,
    hits: f64,
}

/// Records each cache's hit ratio and origin request rate (misses per second).
pub(super) fn add_hit_ratios(log: &RequestLog, period: &Period, measurements: &mut Measurements) {
    let mut by_location: BTreeMap<Option<&str>, Lookups> = BTreeMap::new();
    for entry in &log.entries {
        if entry.operation == Operation::Read
            && let Some(status) = entry.cache
        {
            let lookups = by_location.entry(log.edge_location(entry)).or_default();
            lookups.reads += 1.0;
            if status == CacheStatus::Hit {
                lookups.hits += 1.0;
            }
        }
    }
    if by_location.is_empty() {
        return;
    }

    let reads: f64 = by_location.values().map(|lookups| lookups.reads).sum();
    let hits: f64 = by_location.values().map(|lookups| lookups.hits).sum();
    measurements.add_note(format!(
        "a cache served {:.1}% of the reads; the rates include them, but service times do not",
        hits / reads * 100.0
    ));

    for (location_name, Lookups { reads, hits }) in by_location {
        let ratio = proportion_estimate(hits / reads, Some(reads));
        let observation = Observation::for_reads(MetricName::HitRatio, location_name, ratio);
        measurements.observations.push(observation);

        if period.seconds() > 0.0 {
            let rate = point_estimate((reads - hits) / period.seconds(), Some(reads));
            let observation =
                Observation::for_reads(MetricName::OriginRequests, location_name, rate);
            measurements.observations.push(observation);
        }
    }
}
