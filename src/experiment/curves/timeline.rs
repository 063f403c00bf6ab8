//! Metrics in intervals of simulated time.

use super::{TimelineMetric, TimelinePoint};
use crate::trials::EffectiveSample;
use edgelag_core::case::MetricName;
use edgelag_core::observe::{
    Fraction, LocationSlice, LocationTally, Merge, NamespaceSlice, NamespaceTally, TimedSlice,
    Timeline,
};
use edgelag_core::stats::{Estimate, Histogram, quantiles, ratio};

/// A metric and its value. Single locations have read metrics only.
type MetricEstimate = (TimelineMetric, Option<Estimate>);

/// Single locations have longer intervals: each covers this many of the overall timeline.
const SLICES_PER_INTERVAL: usize = 5;

/// The timeline over all locations.
pub(super) fn everywhere(
    tallies: &[&NamespaceTally],
    sample: &EffectiveSample,
) -> Vec<TimelinePoint> {
    let slices: Vec<Vec<_>> = tallies
        .iter()
        .map(|tally| tally.timeline.iter().collect())
        .collect();
    let any_failed = slices.iter().flatten().any(|slice| slice.counts.failed > 0);
    let mut points = Vec::new();
    let slice_count = slices.first().map_or(0, Vec::len);
    let sample = sample.during(1.0 / slice_count as f64);
    for at in 0..slice_count {
        let TimedSlice { from, to, .. } = slices[0][at];
        let reads: Vec<LocationSlice> =
            tallies.iter().map(|tally| tally.all.timeline[at]).collect();
        let current: Vec<&NamespaceSlice> = slices.iter().map(|trial| trial[at].counts).collect();
        let rate = |counts: &mut dyn Iterator<Item = u64>| {
            ratio(
                &counts
                    .map(|count| (count as f64 / (to - from), 1))
                    .collect::<Vec<_>>(),
            )
        };
        let origin: Vec<u64> = tallies
            .iter()
            .filter_map(|tally| {
                tally
                    .fine_timeline
                    .as_ref()
                    .map(|timeline| timeline.slice(at).origin)
            })
            .collect();
        let origin = (!origin.is_empty())
            .then(|| rate(&mut origin.into_iter()))
            .flatten();
        let failed = any_failed
            .then(|| rate(&mut current.iter().map(|slice| slice.failed)))
            .flatten();
        let metrics = read_metrics(&reads, &sample).into_iter().chain([
            (TimelineMetric::ReadLatencyP99, p99(&current)),
            (
                TimelineMetric::Reads,
                rate(&mut reads.iter().map(|slice| slice.stale.of)),
            ),
            (
                TimelineMetric::Writes,
                rate(&mut current.iter().map(|slice| slice.writes)),
            ),
            (TimelineMetric::Failures, failed),
            (TimelineMetric::OriginRequests, origin),
        ]);
        points.extend(timeline_points(from, to, metrics));
    }
    points
}

/// The timeline of one location, with longer intervals.
pub(super) fn of_location(
    tallies: &[&LocationTally],
    timeline: &Timeline,
    sample: &EffectiveSample,
) -> Vec<TimelinePoint> {
    let bounds: Vec<(f64, f64)> = timeline
        .iter()
        .map(|slice| (slice.from, slice.to))
        .collect();
    let mut points = Vec::new();
    let slice_count = bounds.len();
    for (at, bounds) in bounds.chunks(SLICES_PER_INTERVAL).enumerate() {
        let merged = |tally: &&LocationTally| {
            let mut sum = LocationSlice::default();
            let slices = tally
                .timeline
                .iter()
                .skip(at * SLICES_PER_INTERVAL)
                .take(bounds.len());
            slices.for_each(|slice| sum.merge(slice));
            sum
        };
        let reads: Vec<LocationSlice> = tallies.iter().map(merged).collect();
        let interval_sample = sample.during(bounds.len() as f64 / slice_count as f64);
        points.extend(timeline_points(
            bounds[0].0,
            bounds[bounds.len() - 1].1,
            read_metrics(&reads, &interval_sample).into_iter(),
        ));
    }
    points
}

fn timeline_points(
    from: f64,
    to: f64,
    metrics: impl Iterator<Item = MetricEstimate>,
) -> impl Iterator<Item = TimelinePoint> {
    metrics.filter_map(move |(metric, estimate)| {
        estimate.map(|estimate| TimelinePoint {
            from,
            to,
            metric,
            estimate,
        })
    })
}

fn read_metrics(slices: &[LocationSlice], sample: &EffectiveSample) -> [MetricEstimate; 3] {
    let share = |metric, of: fn(&LocationSlice) -> Fraction| {
        let counts: Vec<(u64, u64)> = slices
            .iter()
            .map(of)
            .map(|fraction| (fraction.hits, fraction.of))
            .collect();
        sample.share(metric, &counts)
    };
    let waited: Vec<(f64, u64)> = slices
        .iter()
        .map(|slice| (slice.waited as f64 / 1e9, slice.stale.of))
        .collect();
    [
        (
            TimelineMetric::StaleRate,
            share(MetricName::StaleRate, |slice| slice.stale),
        ),
        (
            TimelineMetric::HitRatio,
            share(MetricName::HitRatio, |slice| slice.edge),
        ),
        (TimelineMetric::ReadLatencyMean, ratio(&waited)),
    ]
}

fn p99(slices: &[&NamespaceSlice]) -> Option<Estimate> {
    let latencies: Vec<&Histogram> = slices.iter().map(|slice| &slice.latency).collect();
    quantiles(&latencies, &[0.99])
        .first()
        .map(|nanos| nanos.in_unit(1e9))
}
