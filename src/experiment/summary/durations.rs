//! Summarizes latency and other durations as a mean, percentiles, and a maximum.
//!
//! Inputs are nanosecond histograms, one per trial. Each metric's definition lists the percentiles
//! to report.

use std::iter::zip;

use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat, WRITE_KINDS};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationCounters;
use edgelag_stats::{
    Histogram, IntervalEstimate, TrialEstimate, estimate_ratio, weighted_quantiles,
};

use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::per_trial;

/// The fewest simulated values whose mean gets a confidence interval. Durations cluster, such as around
/// each retry, so a handful can agree closely and still be far from the mean.
const MIN_VALUES: f64 = 10.0;

pub(super) struct Percentile {
    pub(super) stat: Stat,
    pub(super) nanos: TrialEstimate,
}

/// Adds the mean, percentile, and maximum latency for `op`.
pub(super) fn add_latency(table: &mut ScopeTable, op: OpKind, counters: &[&LocationCounters]) {
    let latencies = per_trial(counters, |trial| &trial.op(op).latency);
    add_distribution(table, OpLabel::Op(op), MetricName::Latency, &latencies);
}

/// Adds the pooled latency of writes, updates, and deletes, provided at least two of these kinds
/// have successful operations.
pub(super) fn add_combined_write_latency<T>(
    table: &mut ScopeTable,
    trials: &[&T],
    latency_for: impl Fn(&T, OpKind) -> &Histogram,
) {
    let has_successes = |&kind: &OpKind| {
        trials
            .iter()
            .any(|trial| latency_for(trial, kind).count() > 0)
    };
    if WRITE_KINDS.into_iter().filter(has_successes).count() < 2 {
        return;
    }

    let merged = per_trial(trials, |trial| {
        let [first, others @ ..] = WRITE_KINDS;
        let mut latency = latency_for(trial, first).clone();
        for kind in others {
            latency.merge(latency_for(trial, kind));
        }
        latency
    });
    let trials: Vec<&Histogram> = merged.iter().collect();
    add_distribution(table, OpLabel::AllWrites, MetricName::Latency, &trials);
}

/// Adds mean, percentile, and maximum rows for `metric`.
pub(super) fn add_distribution(
    table: &mut ScopeTable,
    op: OpLabel,
    metric: MetricName,
    trials: &[&Histogram],
) {
    let key = MetricKey {
        op,
        name: metric,
        stat: Stat::Mean,
    };
    let min_count = MIN_VALUES * table.metric_weight(op, metric);
    let mean = mean(trials).map(|mut mean| {
        if (mean.estimate.n as f64) < min_count {
            mean.estimate.interval = None;
            return TrialEstimate::without_variation(mean.estimate);
        }
        mean
    });
    table.add(key, mean);
    add_percentiles(table, op, metric, trials);
    add_maximum(table, op, metric, trials);
}

/// Estimates the mean, in seconds.
pub(super) fn mean(trials: &[&Histogram]) -> Option<TrialEstimate> {
    estimate_ratio(&per_trial(trials, |trial| {
        (trial.sum() as f64 / NANOS_PER_SECOND, trial.count())
    }))
}

pub(super) fn add_percentiles(
    table: &mut ScopeTable,
    op: OpLabel,
    metric: MetricName,
    trials: &[&Histogram],
) {
    let weight = table.metric_weight(op, metric);
    for Percentile { stat, nanos } in percentiles(table, weight, metric, trials) {
        table.add(
            MetricKey {
                op,
                name: metric,
                stat,
            },
            Some(nanos.in_unit(NANOS_PER_SECOND)),
        );
    }
}

/// Adds the longest duration observed in any trial.
pub(super) fn add_maximum(
    table: &mut ScopeTable,
    op: OpLabel,
    metric: MetricName,
    trials: &[&Histogram],
) {
    let Some(longest) = trials.iter().filter_map(|trial| trial.max()).max() else {
        return;
    };

    let count = trials.iter().map(|trial| trial.count()).sum();
    let estimate =
        IntervalEstimate::without_interval(longest as f64 / NANOS_PER_SECOND, trials.len(), count);
    table.add_observed(
        MetricKey {
            op,
            name: metric,
            stat: Stat::Max,
        },
        estimate,
    );
}

/// Estimates the percentiles that `metric` reports in the table's scope, in ascending order.
/// `weight` is a typical value's sampling weight. Empty histograms yield an empty vector.
pub(super) fn percentiles(
    table: &ScopeTable,
    weight: f64,
    metric: MetricName,
    trials: &[&Histogram],
) -> Vec<Percentile> {
    let mut stats = Vec::new();
    let mut quantiles = Vec::new();
    for stat in Stat::ALL {
        if let Some(quantile) = stat.quantile()
            && table.stats_for(metric).contains(&stat)
        {
            stats.push(stat);
            quantiles.push(quantile);
        }
    }

    let mut estimates = weighted_quantiles(trials, weight, &quantiles);

    // If random faults got only half of their time, the tail may be twice as heavy as it looks.
    let key = MetricKey::for_all_ops(metric, Stat::P99);
    let exposure = table.fault_exposure().for_metric(key);
    if exposure < 1.0 {
        let levels = Vec::from_iter(quantiles.iter().map(|q| 1.0 - exposure * (1.0 - q)));
        estimates = zip(estimates, weighted_quantiles(trials, weight, &levels))
            .map(|(nanos, highest)| {
                let limits = highest.estimate.interval;
                nanos.covering(limits.map_or(f64::INFINITY, |(_, high)| high))
            })
            .collect();
    }

    zip(stats, estimates)
        .map(|(stat, nanos)| Percentile { stat, nanos })
        .collect()
}
