//! Write conflict metrics: lost updates, siblings, and timestamp inversions.

use edgelag_model::case::{MetricKey, MetricName, Namespace, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters};
use edgelag_stats::IntervalEstimate;

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds the lost and overwritten update rates. An update based on a stale read counts as lost
/// unless replicas merge conflicts, in which case the concurrent versions survive as siblings.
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

/// Adds sibling count statistics for reads and for the read step of updates.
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

/// Adds the fraction of committed updates that survive in the final value, treating each update as
/// a counter increment.
pub(super) fn add_increments_kept(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let kept = per_trial(counters, |trial| trial.updates_kept.as_fraction());
    table.add_fraction(
        MetricKey::rate(OpKind::Update, MetricName::IncrementsKept),
        &kept,
    );
}

/// Adds the fraction of writes that last-write-wins discarded because an earlier write had a higher
/// timestamp.
pub(super) fn add_superseded_writes(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let superseded = per_trial(counters, |trial| trial.superseded.as_pair());
    table.add_fraction(
        MetricKey::rate(OpKind::Write, MetricName::SupersededWrites),
        &superseded,
    );
}
