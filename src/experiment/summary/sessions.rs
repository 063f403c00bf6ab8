//! Violation rates for session guarantees such as read-your-writes.

use edgelag_model::case::{MetricKey, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{GuaranteeCounters, LocationCounters};
use edgelag_sim::oracle::Guarantee;

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds each session guarantee's violation rate, separately for reads and writes.
pub(super) fn add_violations(table: &mut ScopeTable, counters: &[&LocationCounters]) {
    let sessions = per_trial(counters, |trial| &trial.sessions);

    let reads = per_trial(&sessions, |trial| trial.reads);
    for guarantee in Guarantee::ALL {
        add_guarantee(table, OpKind::Read, guarantee, &reads);
    }

    let writes = per_trial(&sessions, |trial| trial.writes);
    for guarantee in [Guarantee::MonotonicWrites, Guarantee::WritesFollowReads] {
        add_guarantee(table, OpKind::Write, guarantee, &writes);
    }
}

fn add_guarantee(
    table: &mut ScopeTable,
    op: OpKind,
    guarantee: Guarantee,
    trials: &[GuaranteeCounters],
) {
    let metric = match guarantee {
        Guarantee::ReadYourWrites => MetricName::ReadYourWritesViolations,
        Guarantee::MonotonicReads => MetricName::MonotonicReadsViolations,
        Guarantee::MonotonicWrites => MetricName::MonotonicWritesViolations,
        Guarantee::WritesFollowReads => MetricName::WritesFollowReadsViolations,
    };

    let index = guarantee as usize;
    let violations = per_trial(trials, |trial| {
        (trial.violated[index], trial.checked[index])
    });
    table.add_fraction(MetricKey::rate(op, metric), &violations);
}
