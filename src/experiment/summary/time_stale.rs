//! How long values stay stale.

use edgelag_base::Duration;
use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, NamespaceTally, WeightSums};
use edgelag_stats::{Estimate, Histogram, KaplanMeier, Resolution};

use super::durations::{self, Percentile};
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::{LongestStale, per_trial};

/// Percentiles that are closer than this factor may lie in the same bucket of a histogram.
const SAME_BUCKET: f64 = 1.01;

/// Adds the known statistics of `staleness`, unless nothing was read or followed. `longest` is its
/// maximum in the scope of the table.
pub(super) fn add_staleness_window(
    table: &mut ScopeTable,
    tallies: &[&LocationTally],
    longest: LongestStale,
    resolution: Resolution,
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
    table.add_observed(staleness(Stat::Max), maximum);

    let distribution = longest.distribution(&per_trial(tallies, |tally| &tally.stale_times));
    if distribution.has_hidden() {
        add_partly_hidden(table, distribution, longest, resolution);
        return;
    }

    let histograms = distribution.histograms(resolution);
    let times: Vec<&Histogram> = histograms.iter().collect();
    durations::add_mean(table, OpLabel::READ, MetricName::Staleness, &times);
    durations::add_weighted_percentiles(
        table,
        OpLabel::READ,
        MetricName::Staleness,
        &times,
        longest.weight,
    );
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
        staleness(Stat::Mean),
        mean.in_unit(NANOS_PER_SECOND).into_lower_bound(),
    );

    let least = percentiles(table, longest.weight, &as_seen);
    let most = percentiles(table, longest.weight, &far_longer);
    for (least, most) in least.into_iter().zip(most) {
        let measure = staleness(least.stat);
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

fn percentiles(table: &ScopeTable, weight: f64, trials: &[Histogram]) -> Vec<Percentile> {
    let trials: Vec<&Histogram> = trials.iter().collect();
    durations::percentiles(table, weight, MetricName::Staleness, &trials)
}

fn staleness(stat: Stat) -> MetricKey {
    MetricKey::new(OpKind::Read, MetricName::Staleness, stat)
}

/// Adds t-visibility: the time after a commit from which a read is fresh with a given probability.
pub(super) fn add_visibility(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let thresholds = per_trial(tallies, |tally| &tally.thresholds);
    let fresh_at_commit = per_trial(&thresholds, |trial| {
        (trial.at_once, trial.at_once + trial.later.count())
    });
    if fresh_at_commit.iter().all(|&(_, writes)| writes == 0) {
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
