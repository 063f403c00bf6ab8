//! Computes session guarantee metrics from a finished trial's history.

use edgelag_model::case::Case;

use crate::group::ReplicaGroups;
use crate::meter::Meter;
use crate::oracle::Guarantee;
use crate::session::history::{History, OpStatus, Record};
use crate::session::inclusion::{INCLUSION_GUARANTEES, check_by_inclusion};
use crate::session::preconditions::Preconditions;
use crate::trial::Trial;

/// Counts how many session operations tested each guarantee and how many violated it, and adds the
/// counts to `meters`.
pub(crate) fn count_session_violations(
    trial: &Trial,
    groups: &mut [ReplicaGroups],
    meters: &mut [Meter],
    history: &History,
) {
    let case = trial.case;
    if case.session_clients().next().is_none() {
        return;
    }

    let mut violations = history.violations();
    for (namespace, indices) in history.by_namespace() {
        if !history.is_ordered(namespace) {
            check_by_inclusion(history, &indices, &mut groups[namespace], &mut violations);
        }
    }
    let mut preconditions = Preconditions::from_history(history);

    let weight_for =
        |record: &Record| trial.weight(record.namespace, record.key, record.started_at);

    for (index, (record, violated)) in history.records.iter().zip(violations).enumerate() {
        if !is_counted(case, record) {
            continue;
        }

        let counters = &mut meters[record.namespace].counters;
        for &guarantee in checked_guarantees(case, history, record) {
            // Always count a violation, even if the precondition check orders simultaneous
            // operations differently.
            if violated.contains(guarantee)
                || preconditions.are_met(trial, guarantee, record, index)
            {
                counters.record(record.started_at, |counters| {
                    let sessions = &mut counters.location(record.location).sessions;
                    let counts = if record.is_write() {
                        &mut sessions.writes
                    } else {
                        &mut sessions.reads
                    };
                    counts.count(guarantee, violated, weight_for(record));
                });
            }
        }
    }
}

fn is_counted(case: &Case, record: &Record) -> bool {
    let clients = &case.client_groups[record.client.client_group];
    record.measured && record.status() == OpStatus::Done && clients.sessions.is_some()
}

fn checked_guarantees(case: &Case, history: &History, record: &Record) -> &'static [Guarantee] {
    // To check a read against *monotonic writes* or *writes follow reads*, we need the session's
    // reads of other keys, which sampling omits.
    if case.plan.sample.is_some() && !record.is_write() {
        &[Guarantee::ReadYourWrites, Guarantee::MonotonicReads]
    } else if history.is_ordered(record.namespace) {
        &Guarantee::ALL
    } else {
        &INCLUSION_GUARANTEES
    }
}
