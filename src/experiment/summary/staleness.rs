//! What reads return: how many are stale, and by how many versions.

use edgelag_model::case::{MetricKey, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, NamespaceTally};

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds how the versions that an operation returned compare with the commits.
pub(super) fn add_staleness(table: &mut ScopeTable, op: OpKind, tallies: &[&LocationTally]) {
    let verdicts = per_trial(tallies, |tally| tally.op(op).checked);

    let stale = per_trial(&verdicts, |checked| (checked.stale, checked.reads));
    table.add_share(MetricKey::rate(op, MetricName::StaleRate), &stale);

    let ahead = per_trial(&verdicts, |checked| (checked.ahead, checked.reads));
    table.add_share(MetricKey::rate(op, MetricName::AheadRate), &ahead);

    let behind = per_trial(&verdicts, |checked| (checked.behind, checked.reads));
    table.add_per_operation(MetricKey::mean(op, MetricName::Behind), &behind);
}

/// Adds the share of reads that found no value.
pub(super) fn add_not_found(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let not_found = per_trial(tallies, |tally| {
        (tally.not_found, tally.all.op(OpKind::Read).checked.reads)
    });
    table.add_share(
        MetricKey::rate(OpKind::Read, MetricName::NotFound),
        &not_found,
    );
}
