//! Builds time series that show how metrics change over a trial.

use edgelag_model::case::{MetricName, OpLabel};
use edgelag_sim::counters::{
    LocationCounters, LocationSlice, Merge, NamespaceCounters, NamespaceSlice, TimedSlice, Timeline,
};
use edgelag_stats::{IntervalEstimate, ratio_with_interval, weighted_quantiles};

use super::{TimelineMetric, TimelinePoint};
use crate::trials::{EffectiveSample, per_trial};

/// The downsampling factor for per-location timelines.
const SLICES_PER_INTERVAL: usize = 5;

const NANOS_PER_SECOND: f64 = 1e9;

/// Builds the namespace-wide timeline, with one interval per time slice.
pub(super) fn overall(
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<TimelinePoint> {
    let timelines: Vec<Vec<_>> = per_trial(trial_counters, |counters| {
        counters.timeline.iter().collect()
    });
    let Some(first) = timelines.first() else {
        return Vec::new();
    };

    let has_failures = timelines
        .iter()
        .flatten()
        .any(|slice| slice.counts.failed() > 0);
    let has_incidents = trial_counters
        .iter()
        .any(|counters| counters.health.is_some());
    let sample = sample.during(1.0 / first.len() as f64);

    let mut points = Vec::new();
    for (index, &TimedSlice { from, to, .. }) in first.iter().enumerate() {
        let reads = per_trial(trial_counters, |counters| counters.all.timeline[index]);
        let slices = per_trial(&timelines, |timeline| timeline[index].counts);
        let mut interval = IntervalPoints {
            from,
            to,
            sample,
            points: &mut points,
        };

        interval.add_reads(&reads);
        interval.add_traffic(&reads, &slices);
        if has_failures {
            interval.add_failures(&reads, &slices);
        }
        if has_incidents {
            let requests = per_trial(&slices, |slice| slice.origin);
            interval.add_per_second(TimelineMetric::OriginRequests, &requests);
        }
    }
    points
}

/// Builds one location's timeline, which is downsampled and includes only read metrics.
pub(super) fn for_location(
    trial_counters: &[&LocationCounters],
    timeline: &Timeline,
    sample: &EffectiveSample,
) -> Vec<TimelinePoint> {
    let all_slices: Vec<_> = timeline.iter().collect();

    let mut points = Vec::new();
    for (index, slices) in all_slices.chunks(SLICES_PER_INTERVAL).enumerate() {
        let first = index * SLICES_PER_INTERVAL;
        let reads = per_trial(trial_counters, |counters| {
            let mut sum = LocationSlice::default();
            for slice in &counters.timeline[first..first + slices.len()] {
                sum.merge(slice);
            }
            sum
        });

        let mut interval = IntervalPoints {
            from: slices[0].from,
            to: slices[slices.len() - 1].to,
            sample: sample.during(slices.len() as f64 / all_slices.len() as f64),
            points: &mut points,
        };
        interval.add_reads(&reads);
    }
    points
}

/// Appends one interval's metrics to a timeline. The methods' `reads`, `slices`, and `counts`
/// arguments hold one element per trial.
struct IntervalPoints<'a> {
    /// The start time, in seconds.
    from: f64,
    /// The end time, in seconds.
    to: f64,
    sample: EffectiveSample,
    points: &'a mut Vec<TimelinePoint>,
}

impl IntervalPoints<'_> {
    /// Adds the read metrics shared by namespace-wide and per-location timelines.
    fn add_reads(&mut self, reads: &[LocationSlice]) {
        let stale = per_trial(reads, |slice| slice.stale.as_pair());
        let stale_rate = self.sample.fraction(MetricName::StaleRate, &stale);
        self.add(TimelineMetric::StaleRate, stale_rate);

        let hits = per_trial(reads, |slice| slice.cached.as_pair());
        let hit_ratio = self.sample.fraction(MetricName::HitRatio, &hits);
        self.add(TimelineMetric::HitRatio, hit_ratio);

        let latency_sums = per_trial(reads, |slice| {
            (slice.waited as f64 / NANOS_PER_SECOND, slice.stale.of)
        });
        self.add(
            TimelineMetric::ReadLatencyMean,
            ratio_with_interval(&latency_sums),
        );
    }

    fn add_traffic(&mut self, reads: &[LocationSlice], slices: &[&NamespaceSlice]) {
        let latencies = per_trial(slices, |slice| &slice.latency);
        let p99 = weighted_quantiles(&latencies, self.sample.weight(), &[0.99]).pop();
        self.add(
            TimelineMetric::ReadLatencyP99,
            p99.map(|nanos| nanos.estimate.in_unit(NANOS_PER_SECOND)),
        );

        let successful_reads = per_trial(reads, |slice| slice.stale.of);
        self.add_per_second(TimelineMetric::ReadThroughput, &successful_reads);

        let successful_writes = per_trial(slices, |slice| slice.writes);
        self.add_per_second(TimelineMetric::WriteThroughput, &successful_writes);
    }

    fn add_failures(&mut self, reads: &[LocationSlice], slices: &[&NamespaceSlice]) {
        let mut failed_reads = Vec::new();
        let mut failed_writes = Vec::new();
        for (read_slice, slice) in reads.iter().zip(slices) {
            failed_reads.push((slice.failed_reads, slice.failed_reads + read_slice.stale.of));
            failed_writes.push((slice.failed_writes, slice.failed_writes + slice.writes));
        }

        let read_error_rate = self.sample.fraction(MetricName::ErrorRate, &failed_reads);
        self.add(TimelineMetric::ReadErrorRate, read_error_rate);
        let write_error_rate = self
            .sample
            .for_op(OpLabel::AllWrites)
            .fraction(MetricName::ErrorRate, &failed_writes);
        self.add(TimelineMetric::WriteErrorRate, write_error_rate);
    }

    fn add_per_second(&mut self, metric: TimelineMetric, counts: &[u64]) {
        let seconds = self.to - self.from;
        let rates = per_trial(counts, |&count| (count as f64 / seconds, 1));
        self.add(metric, ratio_with_interval(&rates));
    }

    fn add(&mut self, metric: TimelineMetric, estimate: Option<IntervalEstimate>) {
        if let Some(estimate) = estimate {
            self.points.push(TimelinePoint {
                from: self.from,
                to: self.to,
                metric,
                estimate,
            });
        }
    }
}
