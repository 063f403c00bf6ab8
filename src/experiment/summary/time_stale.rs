//! How long values stay stale.

use edgelag_base::Duration;
use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, Merge, NamespaceTally, StaleTimes, WeightSums};
use edgelag_stats::{Estimate, Histogram, KaplanMeier, Resolution};

use super::durations::{self, Percentile};
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::{LongestStale, per_trial};

/// Percentiles that are closer than this factor may lie in the same bucket of a histogram.
const SAME_BUCKET: f64 = 1.01;

/// Adds the maximum staleness, unless nothing was read or tracked.
pub(super) fn add_max_staleness(
    table: &mut ScopeTable,
    tallies: &[&LocationTally],
    longest: LongestStale,
) {
    let observations = tallies.iter().map(|tally| observations(tally)).sum();
    if observations == 0 {
        return;
    }

    let seconds = longest.nanos as f64 / NANOS_PER_SECOND;
    // A bound may be exceeded by one delay in a million, and then bounds nothing.
    let bound = match longest.bound {
        bound if bound < Duration::MAX && bound.as_nanos() >= longest.nanos => {
            bound.as_nanos() as f64 / NANOS_PER_SECOND
        }
        _ => f64::INFINITY,
    };
    let maximum = Estimate {
        interval: Some((seconds, bound)),
        ..Estimate::without_interval(seconds, tallies.len(), observations)
    };
    table.add_observed(MetricKey::MAX_STALENESS, maximum);
}

/// Adds the mean and percentiles of staleness windows. `longest` is their maximum over whole
/// trials.
pub(super) fn add_windows(
    table: &mut ScopeTable,
    metric: MetricName,
    windows: &[&StaleTimes],
    longest: LongestStale,
    resolution: Resolution,
) {
    let distribution = longest.distribution(windows);
    if distribution.has_hidden() {
        add_partly_hidden(table, metric, distribution, longest, resolution);
        return;
    }

    let histograms = distribution.histograms(resolution);
    let times: Vec<&Histogram> = histograms.iter().collect();
    durations::add_mean(table, OpLabel::READ, metric, &times);
    durations::add_weighted_percentiles(table, OpLabel::READ, metric, &times, longest.weight);
}

/// The number of reads, probes and followed writes that could have shown an old value.
fn observations(tally: &LocationTally) -> u64 {
    let reads = tally.op(OpKind::Read).checked.reads + tally.op(OpKind::Update).checked.reads;
    let probes: u64 = tally.probes.iter().flatten().map(|fresh| fresh.of).sum();
    let followed = &tally.stale_times.sample;

    reads + probes + followed.ended.count() + followed.censored.count()
}

/// Adds the mean and the percentiles of times of which some may be far longer than was seen. A
/// statistic that depends on their length is a lower bound.
fn add_partly_hidden(
    table: &mut ScopeTable,
    metric: MetricName,
    distribution: KaplanMeier,
    longest: LongestStale,
    resolution: Resolution,
) {
    let as_seen = distribution.histograms(resolution);
    let far_longer = distribution
        .with_hidden_ending_at(longest.nanos.saturating_mul(2))
        .histograms(resolution);

    let sum: f64 = as_seen.iter().map(|trial| trial.sum() as f64).sum();
    let count: u64 = as_seen.iter().map(Histogram::count).sum();
    let mean = Estimate::without_interval(sum / count as f64, as_seen.len(), count);
    table.add_observed(
        MetricKey::new(OpKind::Read, metric, Stat::Mean),
        mean.in_unit(NANOS_PER_SECOND).into_lower_bound(),
    );

    let least = percentiles(table, metric, longest.weight, &as_seen);
    let most = percentiles(table, metric, longest.weight, &far_longer);
    for (least, most) in least.into_iter().zip(most) {
        let measure = MetricKey::new(OpKind::Read, metric, least.stat);
        let estimate = least.nanos.estimate;

        let high = estimate.interval.map_or(estimate.value, |(_, high)| high);
        if most.nanos.estimate.value > SAME_BUCKET * high {
            let bound = estimate.in_unit(NANOS_PER_SECOND).into_lower_bound();
            table.add_observed(measure, bound);
        } else {
            table.add(measure, Some(least.nanos.in_unit(NANOS_PER_SECOND)));
        }
    }
}

fn percentiles(
    table: &ScopeTable,
    metric: MetricName,
    weight: f64,
    trials: &[Histogram],
) -> Vec<Percentile> {
    let trials: Vec<&Histogram> = trials.iter().collect();
    durations::percentiles(table, weight, metric, &trials)
}

/// Adds t-visibility: the time after a commit from which a read is fresh with a given probability.
pub(super) fn add_visibility(
    table: &mut ScopeTable,
    tallies: &[&NamespaceTally],
    longest: LongestStale,
) {
    let thresholds = per_trial(tallies, |tally| &tally.thresholds);
    let fresh_at_commit = per_trial(&thresholds, |trial| {
        (trial.at_once, trial.at_once + trial.later.count())
    });
    if fresh_at_commit.iter().all(|&(_, writes)| writes == 0) {
        add_visibility_from_windows(table, tallies, longest);
        return;
    }
    table.add_share(
        MetricKey::rate(OpKind::Read, MetricName::FreshAtCommit),
        &fresh_at_commit,
    );

    // Writes that are visible immediately count as zeros, because their share varies between
    // trials.
    let weight = WeightSums::typical(tallies.iter().map(|tally| tally.followed_weights));
    let with_zeros = per_trial(&thresholds, |trial| trial.all());
    let times: Vec<&Histogram> = with_zeros.iter().collect();

    for Percentile { stat, nanos } in
        durations::percentiles(table, weight, MetricName::TVisibility, &times)
    {
        let measure = MetricKey::new(OpKind::Read, MetricName::TVisibility, stat);

        // A percentile that is 0 in all trials has no interval.
        if nanos.estimate.interval.is_some_and(|(_, high)| high > 0.0) {
            table.add(measure, Some(nanos.in_unit(NANOS_PER_SECOND)));
        } else {
            let estimate = Estimate {
                interval: None,
                ..nanos.estimate
            };
            table.add_observed(measure, estimate.in_unit(NANOS_PER_SECOND));
        }
    }
}

/// Derives t-visibility from each location's staleness windows, for reads that pass through caches,
/// logs, or faults. If a location's reads can take several paths, the stalest one counts.
fn add_visibility_from_windows(
    table: &mut ScopeTable,
    tallies: &[&NamespaceTally],
    longest: LongestStale,
) {
    let pooled = per_trial(tallies, |tally| {
        let mut windows = StaleTimes::default();
        for location in tally.locations.iter().flatten() {
            windows.merge(&location.stale_times);
        }
        windows
    });
    add_windows(
        table,
        MetricName::TVisibility,
        &Vec::from_iter(&pooled),
        longest,
        Resolution::Fine,
    );
}
