//! How long values stay stale.

use super::durations::{self, Percentile};
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::per_trial;
use edgelag_core::case::{Measure, MetricName, OpLabel};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, NamespaceTally, PROPAGATION_SHARES};
use edgelag_core::stats::{Estimate, Histogram};

/// The metric of each share of the locations.
const PROPAGATION: [MetricName; PROPAGATION_SHARES.len()] = [
    MetricName::Propagation50,
    MetricName::Propagation90,
    MetricName::Propagation99,
    MetricName::Propagation100,
];

/// Adds the mean age of the staleness that an operation saw.
pub(super) fn add_mean_overdue(table: &mut ScopeTable, op: OpKind, tallies: &[&LocationTally]) {
    let sums = per_trial(tallies, |tally| {
        let judged = tally.op(op).judged;
        (judged.overdue as f64 / NANOS_PER_SECOND, judged.stale)
    });
    table.add_mean(Measure::mean(op, MetricName::Overdue), &sums);
}

/// Adds the percentiles and the maximum of the age of the staleness that reads saw.
pub(super) fn add_overdue_distribution(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let overdue = per_trial(tallies, |tally| &tally.overdue);
    durations::add_percentiles(table, OpLabel::READ, MetricName::Overdue, &overdue);
    durations::add_maximum(table, OpLabel::READ, MetricName::Overdue, &overdue);
}

/// Adds how long users miss their own writes.
pub(super) fn add_read_back_lag(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let lags = per_trial(tallies, |tally| &tally.session_times.read_back_lag);
    durations::add_distribution(table, OpLabel::READ, MetricName::ReadBackLag, &lags);
}

/// Adds the times until shares of the locations serve a write, and how many writes never got there.
pub(super) fn add_propagation(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let followed = per_trial(tallies, |tally| &tally.propagation);

    for (index, metric) in PROPAGATION.into_iter().enumerate() {
        let times = per_trial(&followed, |trial| &trial.shares[index]);
        durations::add_distribution(table, OpLabel::WRITE, metric, &times);
    }

    let unfinished = per_trial(&followed, |trial| {
        (trial.unfinished, trial.unfinished + trial.writes)
    });
    table.add_share(
        Measure::rate(OpKind::Write, MetricName::PropagationUnfinished),
        &unfinished,
    );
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
        Measure::rate(OpKind::Read, MetricName::FreshAtCommit),
        &fresh_at_commit,
    );

    // Writes that are visible immediately count as zeros, because their share varies between
    // trials.
    let with_zeros = per_trial(&thresholds, |trial| trial.all());
    let times: Vec<&Histogram> = with_zeros.iter().collect();

    for Percentile { stat, nanos, .. } in
        durations::percentiles(table, MetricName::TVisibility, &times)
    {
        let measure = Measure::new(OpKind::Read, MetricName::TVisibility, stat);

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
