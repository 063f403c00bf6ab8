//! Time-based staleness metrics: staleness windows and t-visibility.
//!
//! A window that is still open when observation stops is right-censored: after 10 s, all we know is
//! that it lasts at least 10 s. The Kaplan-Meier estimator corrects for this where it can.
//! Statistics that still depend on the censored tail are reported as lower bounds.

use edgelag_base::Duration;
use edgelag_model::case::{MetricKey, MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, Merge, NamespaceCounters, StaleTimes, WeightSums};
use edgelag_stats::{Histogram, IntervalEstimate, KaplanMeier, Resolution, TrialEstimate};

use super::durations::{self, Percentile};
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::{MaxStaleness, per_trial};

/// Percentiles within this factor of each other count as equal, since histogram bucketing alone
/// could explain the gap.
const BUCKET_TOLERANCE: f64 = 1.01;

/// Adds the maximum observed staleness. Its interval extends to the theoretical bound, or to
/// infinity if that bound is missing or was exceeded. Skips the row if there are no observations.
pub(super) fn add_max_staleness(
    table: &mut ScopeTable,
    counters: &[&LocationCounters],
    longest: MaxStaleness,
) {
    let observations = counters.iter().map(|trial| observation_count(trial)).sum();
    if observations == 0 {
        return;
    }

    let seconds = longest.nanos as f64 / NANOS_PER_SECOND;
    // A one-in-a-million delay can push staleness past its theoretical bound. If so, discard the
    // bound.
    let bound = match longest.bound {
        bound if bound < Duration::MAX && bound.as_nanos() >= longest.nanos => {
            bound.as_nanos() as f64 / NANOS_PER_SECOND
        }
        _ => f64::INFINITY,
    };
    let maximum = IntervalEstimate {
        interval: Some((seconds, bound)),
        ..IntervalEstimate::without_interval(seconds, counters.len(), observations)
    };
    table.add_observed(MetricKey::MAX_STALENESS, maximum);
}

/// Adds mean and percentile rows for staleness windows. `longest` must be the whole-run maximum,
/// even if `windows` covers only one phase.
pub(super) fn add_windows(
    table: &mut ScopeTable,
    metric: MetricName,
    windows: &[&StaleTimes],
    longest: MaxStaleness,
    resolution: Resolution,
) {
    let distribution = longest.distribution(windows);
    if distribution.has_unresolved() {
        add_censored_windows(table, metric, distribution, longest, resolution);
        return;
    }

    // Windows whose end wasn't seen count as the longest, but may have ended at once. In a phase that
    // is shorter than the windows, that's most of them.
    let histograms = distribution.histograms(resolution);
    let shortest = longest.observed(windows).histograms(resolution);

    let mean = mean_window(&Vec::from_iter(&histograms), longest);
    let lowest_mean = durations::mean(&Vec::from_iter(&shortest));
    table.add(
        MetricKey::mean(OpKind::Read, metric),
        mean.zip(lowest_mean)
            .map(|(mean, lowest)| mean.covering(lowest.estimate.value)),
    );

    let [estimates, lowest] =
        [&histograms, &shortest].map(|times| percentiles(table, metric, longest.weight, times));
    for (Percentile { stat, mut nanos }, lowest) in estimates.into_iter().zip(lowest) {
        let lowest = lowest.nanos.estimate.value;
        nanos.variation.lower_bound = nanos.variation.lower_bound.map(|low| low.min(lowest));
        table.add(
            MetricKey::new(OpKind::Read, metric, stat),
            Some(nanos.covering(lowest).in_unit(NANOS_PER_SECOND)),
        );
    }
}

/// Estimates the mean window in seconds. However closely the observed windows agree, the interval
/// allows for the rare write that finds its key in a cache.
fn mean_window(trials: &[&Histogram], longest: MaxStaleness) -> Option<TrialEstimate> {
    let mean = durations::mean(trials)?;

    // If no write was ever stale, only the scenario can tell how long one could be.
    let rare_window = if mean.estimate.value == 0.0 {
        longest.bound
    } else {
        longest.if_cached
    };
    if rare_window == Duration::MAX {
        return Some(mean);
    }

    let writes = mean.estimate.n as f64 / longest.weight;
    Some(mean.with_observations(writes, rare_window.as_secs_f64()))
}

/// Counts the reads, probes, and tracked writes that could have revealed staleness.
fn observation_count(counters: &LocationCounters) -> u64 {
    let reads = counters.op(OpKind::Read).checked.reads + counters.op(OpKind::Update).checked.reads;
    let probes: u64 = counters.probes.iter().flatten().map(|fresh| fresh.of).sum();
    let tracked_writes = &counters.stale_times.sample;

    reads + probes + tracked_writes.ended.count() + tracked_writes.censored.count()
}

/// Adds mean and percentile rows for a distribution with a right-censored tail. The mean is always
/// a lower bound. A percentile is also a lower bound if setting the censored values to twice the
/// observed maximum pushes it above its confidence interval.
fn add_censored_windows(
    table: &mut ScopeTable,
    metric: MetricName,
    distribution: KaplanMeier,
    longest: MaxStaleness,
    resolution: Resolution,
) {
    let observed_times = distribution.histograms(resolution);
    let extended_times = distribution
        .impute_unresolved(longest.nanos.saturating_mul(2))
        .histograms(resolution);

    let sum: f64 = observed_times.iter().map(|trial| trial.sum() as f64).sum();
    let count: u64 = observed_times.iter().map(Histogram::count).sum();
    let mean = IntervalEstimate::without_interval(sum / count as f64, observed_times.len(), count);
    table.add_observed(
        MetricKey::new(OpKind::Read, metric, Stat::Mean),
        mean.in_unit(NANOS_PER_SECOND).into_lower_bound(),
    );

    let lower = percentiles(table, metric, longest.weight, &observed_times);
    let upper = percentiles(table, metric, longest.weight, &extended_times);
    for (lower, upper) in lower.into_iter().zip(upper) {
        let key = MetricKey::new(OpKind::Read, metric, lower.stat);
        let estimate = lower.nanos.estimate;

        let high = estimate.interval.map_or(estimate.value, |(_, high)| high);
        if upper.nanos.estimate.value > BUCKET_TOLERANCE * high {
            let bound = estimate.in_unit(NANOS_PER_SECOND).into_lower_bound();
            table.add_observed(key, bound);
        } else {
            table.add(key, Some(lower.nanos.in_unit(NANOS_PER_SECOND)));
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

/// Adds t-visibility: how long after a commit it takes for reads to be fresh with a given
/// probability.
pub(super) fn add_visibility(
    table: &mut ScopeTable,
    counters: &[&NamespaceCounters],
    longest: MaxStaleness,
) {
    let visibility_times = per_trial(counters, |trial| &trial.time_to_visibility);
    let fresh_at_commit = per_trial(&visibility_times, |trial| {
        (trial.at_once, trial.at_once + trial.later.count())
    });
    if fresh_at_commit.iter().all(|&(_, writes)| writes == 0) {
        add_visibility_from_windows(table, counters, longest);
        return;
    }
    table.add_fraction(
        MetricKey::rate(OpKind::Read, MetricName::FreshAtCommit),
        &fresh_at_commit,
    );

    // Include immediately visible writes as zeros. The fraction of such writes varies across
    // trials, and the confidence interval must reflect that.
    let weight = WeightSums::typical(counters.iter().map(|trial| trial.tracked_weights));
    let with_zeros = per_trial(&visibility_times, |trial| trial.all());
    let times: Vec<&Histogram> = with_zeros.iter().collect();

    for Percentile { stat, nanos } in
        durations::percentiles(table, weight, MetricName::TVisibility, &times)
    {
        let key = MetricKey::new(OpKind::Read, MetricName::TVisibility, stat);

        // Omit the degenerate interval when the percentile is 0 in every trial.
        if nanos.estimate.interval.is_some_and(|(_, high)| high > 0.0) {
            table.add(key, Some(nanos.in_unit(NANOS_PER_SECOND)));
        } else {
            let estimate = IntervalEstimate {
                interval: None,
                ..nanos.estimate
            };
            table.add_observed(key, estimate.in_unit(NANOS_PER_SECOND));
        }
    }
}

/// Derives t-visibility by pooling per-location staleness windows. This is the fallback when
/// caches, logs, or faults affect reads. A location with several read paths uses the stalest one.
fn add_visibility_from_windows(
    table: &mut ScopeTable,
    counters: &[&NamespaceCounters],
    longest: MaxStaleness,
) {
    let pooled = per_trial(counters, |trial| {
        let mut windows = StaleTimes::default();
        for location in trial.locations.iter().flatten() {
            windows.merge(&location.stale_times);
        }
        windows
    });

    let fresh_at_commit = per_trial(&pooled, |trial| {
        let windows = &trial.sample;
        let immediate = windows.ended.buckets().find(|bucket| bucket.value == 0);
        (
            immediate.map_or(0, |bucket| bucket.count),
            windows.ended.count() + windows.censored.count(),
        )
    });
    table.add_fraction(
        MetricKey::rate(OpKind::Read, MetricName::FreshAtCommit),
        &fresh_at_commit,
    );
    add_windows(
        table,
        MetricName::TVisibility,
        &Vec::from_iter(&pooled),
        longest,
        Resolution::Fine,
    );
}
