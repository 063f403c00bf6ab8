//! Concurrent writes: lost updates, siblings, and timestamps in the wrong order.

use edgelag_model::case::{MetricKey, MetricName, Namespace, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters};
use edgelag_stats::IntervalEstimate;

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds lost and overwritten updates. If replicas merge, an update of an old value is not lost: its
/// version is kept as a sibling of those it had not seen.
pub(super) fn add_updates(
    table: &mut ScopeTable,
    namespace: &Namespace,
    counters: &[&LocationCounters],
) {
    let updates = per_trial(counters, |trial| &trial.updates);
    let blind = per_trial(&updates, |trial| (trial.blind, trial.committed));
    let overwritten = per_trial(&updates, |trial| (trial.overwritten, trial.committed));

    let lost_key = MetricKey::rate(OpKind::Update, MetricName::LostUpdates);
    if namespace.conflicts.merges() {
        table.add_fraction(lost_key, &overwritten);
    } else {
        table.add_fraction(lost_key, &blind);
    }
    table.add_fraction(
        MetricKey::rate(OpKind::Update, MetricName::OverwrittenUpdates),
        &overwritten,
    );
}

/// Adds the number of siblings that reads and the gets of updates returned.
pub(super) fn add_siblings(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    for (index, op) in [OpKind::Read, OpKind::Update].into_iter().enumerate() {
        let siblings = per_trial(counters, |trial| trial.siblings[index]);
        let reads = siblings.iter().map(|trial| trial.reads).sum();
        if reads == 0 {
            continue;
        }

        let sibling_counts = per_trial(&siblings, |trial| (trial.returned as f64, trial.reads));
        table.add_mean(MetricKey::mean(op, MetricName::Siblings), &sibling_counts);

        let conflicted_reads = per_trial(&siblings, |trial| (trial.several, trial.reads));
        table.add_fraction(MetricKey::rate(op, MetricName::Siblings), &conflicted_reads);

        let max_siblings = siblings.iter().map(|trial| trial.most).max().unwrap_or(0);
        let estimate =
            IntervalEstimate::without_interval(f64::from(max_siblings), counters.len(), reads);
        table.add_observed(
            MetricKey::new(op, MetricName::Siblings, Stat::Max),
            estimate,
        );
    }
}

/// Adds the share of the committed updates that a counter would still contain.
pub(super) fn add_increments_kept(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let kept = per_trial(counters, |trial| trial.updates_kept.as_fraction());
    table.add_fraction(
        MetricKey::rate(OpKind::Update, MetricName::IncrementsKept),
        &kept,
    );
}

/// Adds the share of writes that lost against an earlier one because of their timestamps.
pub(super) fn add_superseded_writes(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let superseded = per_trial(counters, |trial| trial.superseded.as_pair());
    table.add_fraction(
        MetricKey::rate(OpKind::Write, MetricName::SupersededWrites),
        &superseded,
    );
}
