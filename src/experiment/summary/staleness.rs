//! Version-based staleness metrics: how often reads are stale, and by how many versions.

use edgelag_model::case::{MetricKey, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters};

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds the oracle's results for `op`: the fractions of reads that returned a stale or
/// not-yet-committed version, and the mean version lag.
pub(super) fn add_staleness(table: &mut ScopeTable, op: OpKind, counters: &[&LocationCounters]) {
    let read_checks = per_trial(counters, |trial| trial.op(op).checked);

    let stale = per_trial(&read_checks, |checks| (checks.stale, checks.reads));
    table.add_fraction(MetricKey::rate(op, MetricName::StaleRate), &stale);

    let ahead = per_trial(&read_checks, |checks| (checks.ahead, checks.reads));
    table.add_fraction(MetricKey::rate(op, MetricName::AheadRate), &ahead);

    let behind = per_trial(&read_checks, |checks| (checks.behind, checks.reads));
    table.add_per_operation(MetricKey::mean(op, MetricName::Behind), &behind);
}

/// Adds the fraction of reads that returned "not found."
pub(super) fn add_not_found(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let not_found = per_trial(counters, |trial| {
        (trial.not_found, trial.all.op(OpKind::Read).checked.reads)
    });
    table.add_fraction(
        MetricKey::rate(OpKind::Read, MetricName::NotFound),
        &not_found,
    );
}
