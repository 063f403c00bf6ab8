//! Measures what fresh reads cost: how often a read goes to the primary or waits at a replica.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{MetricKey, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationCounters;

use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::per_trial;

/// Adds the fraction of reads served by the primary, the fraction that waited, and the mean wait.
/// Each applicable fraction is reported even if this case's routing forces it to 0, so that
/// variants with different routing have a baseline.
pub(super) fn add_routing(
    table: &mut ScopeTable,
    index: NamespaceIx,
    counters: &[&LocationCounters],
) {
    let case = table.case();
    let trials = per_trial(counters, |trial| trial.routing);

    if case.namespaces[index].policy.initial_leader().is_some() {
        let at_primary = per_trial(&trials, |trial| trial.at_primary.as_pair());
        table.add_fraction(
            MetricKey::rate(OpKind::Read, MetricName::PrimaryReads),
            &at_primary,
        );
    }

    if case.has_leader_or_tokens(index) {
        let waiting = per_trial(&trials, |trial| (trial.waiting, trial.at_primary.of));
        table.add_fraction(
            MetricKey::rate(OpKind::Read, MetricName::WaitingReads),
            &waiting,
        );

        let waits = per_trial(&trials, |trial| {
            (trial.waited_nanos as f64 / NANOS_PER_SECOND, trial.waiting)
        });
        table.add_mean(MetricKey::mean(OpKind::Read, MetricName::ReadWait), &waits);
    }
}
