//! Aggregates bucketed latency histograms exported by monitoring systems.

use std::collections::BTreeMap;

use edgelag_model::case::MetricName;

use crate::distribution::{Distribution, Frequency};
use crate::measurements::{Measurements, Operation, ReadPurpose, RequestGroup, TimeKind, Traffic};
use crate::observation::{Observation, proportion_estimate};
use crate::outcome::{CacheStatus, Outcome, OutcomeCounts};

/// A single histogram parsed from a file.
pub(crate) struct Histogram {
    pub(crate) group: RequestGroup,
    /// The response status, if recorded. Monitoring systems that track it export one histogram per
    /// status.
    pub(crate) outcome: Option<Outcome>,
    pub(crate) cache: Option<CacheStatus>,
    /// Each bucket's upper bound in nanoseconds and its noncumulative count.
    pub(crate) buckets: Vec<Frequency>,
    /// The sum of all latencies in nanoseconds, if known.
    pub(crate) sum: Option<f64>,
}

/// A file's histograms, aggregated by location and operation.
pub(crate) struct Histograms {
    purpose: ReadPurpose,
    /// The number of cache hits excluded from the latency buckets during calibration.
    excluded_hits: f64,
    by_group: BTreeMap<RequestGroup, GroupTotals>,
}

#[derive(Default)]
struct GroupTotals {
    /// Bucket counts, keyed by the upper bound's `f64` bit pattern. Nonnegative floats sort in the
    /// same order as their bits.
    buckets: BTreeMap<u64, f64>,
    sum: f64,
    is_sum_incomplete: bool,
    outcomes: OutcomeCounts,
    has_statuses: bool,
    lookups: f64,
    hits: f64,
}

impl Histograms {
    pub(crate) fn new(purpose: ReadPurpose) -> Histograms {
        Histograms {
            purpose,
            excluded_hits: 0.0,
            by_group: BTreeMap::new(),
        }
    }

    pub(crate) fn add(&mut self, histogram: Histogram) {
        let total = self.by_group.entry(histogram.group).or_default();
        let count = histogram.buckets.iter().map(|bucket| bucket.count).sum();
        let outcome = histogram.outcome.unwrap_or(Outcome::Succeeded);
        total.outcomes.add(outcome, count);
        total.has_statuses |= histogram.outcome.is_some();
        if let Some(status) = histogram.cache {
            total.lookups += count;
            if status == CacheStatus::Hit {
                total.hits += count;
            }
        }

        if outcome != Outcome::Succeeded {
            return;
        }
        if self.purpose == ReadPurpose::Calibration && histogram.cache == Some(CacheStatus::Hit) {
            self.excluded_hits += count;
            return;
        }

        for bucket in histogram.buckets {
            let bound = if bucket.value > 0.0 {
                bucket.value
            } else {
                0.0
            };
            *total.buckets.entry(bound.to_bits()).or_default() += bucket.count;
        }
        match histogram.sum {
            Some(sum) => total.sum += sum,
            None => total.is_sum_incomplete = true,
        }
    }

    /// Adds the latencies, hit ratios, and outcomes to `measurements`. Also sets the traffic if the
    /// collection period, `seconds`, is known.
    pub(crate) fn add_to(self, measurements: &mut Measurements, seconds: Option<f64>) {
        let mut traffic = seconds.map(Traffic::for_period);
        let mut outcomes = BTreeMap::new();

        for (group, total) in self.by_group {
            if let Some(traffic) = &mut traffic {
                traffic.add(group.clone(), total.outcomes.total());
            }
            measurements.add_latencies(TimeKind::Unknown, group.clone(), total.distribution());
            if total.lookups > 0.0 && group.operation != Operation::Write {
                let ratio = proportion_estimate(total.hits / total.lookups, Some(total.lookups));
                measurements.observations.push(Observation::for_reads(
                    MetricName::HitRatio,
                    group.location_name.as_deref(),
                    ratio,
                ));
            }
            if total.has_statuses {
                outcomes.insert(group, total.outcomes);
            }
        }

        OutcomeCounts::report(&outcomes, measurements, self.purpose);
        if self.excluded_hits > 0.0 {
            measurements.warn(format!(
                "a cache served {:.0} requests; the rates include them, but service times do not",
                self.excluded_hits
            ));
        }
        measurements.traffic = traffic;
    }
}

impl GroupTotals {
    fn distribution(&self) -> Option<Distribution> {
        let mut buckets = Vec::new();
        for (&bits, &count) in &self.buckets {
            let value = f64::from_bits(bits);
            buckets.push(Frequency { value, count });
        }

        let has_mean = !self.is_sum_incomplete && self.sum > 0.0;
        let mean = has_mean.then(|| self.sum / self.buckets.values().sum::<f64>());
        Distribution::from_buckets(&buckets, mean)
    }
}
