//! Counts violations of session guarantees. If replicas merge, the versions of a key have no single
//! order. Reads are then judged by inclusion: whether one version includes all writes of another.
//!
//! Operation a of a client precedes its operation b if a had been answered when b began. A read
//! violates *read your writes* if its result does not include everything that the client had
//! written to the key before. It violates *monotonic reads* if its result does not include
//! everything that the client had read from the key before. The other two guarantees concern the
//! order of writes. Inclusion defines this order in the same way for all readers, so these
//! guarantees are not judged.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use crate::namespace::NamespaceState;
use crate::session::history::{History, Record, Status};
use crate::session::steps_back::steps_back;
use edgelag_core::base::{KeyId, NamespaceIx, Time, Version};
use edgelag_core::case::Case;
use edgelag_core::model::replication::Replicas;
use edgelag_core::truth::{ClientId, Guarantee, ViolatedGuarantees};

/// The guarantees that are judged by inclusion.
const BY_INCLUSION: [Guarantee; 2] = [Guarantee::ReadYourWrites, Guarantee::MonotonicReads];

/// The join of all versions of a key that a client has written, and the join of all that it has
/// read.
#[derive(Clone, Copy, Default)]
struct SeenVersions([Option<Version>; 2]);

/// The guarantees that each answered read of a namespace violated, with the index of the read in
/// the history.
fn violations_by_inclusion(
    history: &History,
    namespace: NamespaceIx,
    replicas: &mut Replicas,
) -> Vec<(usize, ViolatedGuarantees)> {
    let mut by_client_and_key: BTreeMap<(ClientId, KeyId), Vec<usize>> = BTreeMap::new();
    let is_answered =
        |record: &Record| record.namespace == namespace && record.status() == Status::Done;
    for (place, record) in history
        .records
        .iter()
        .enumerate()
        .filter(|(_, record)| is_answered(record))
    {
        by_client_and_key
            .entry((record.client, record.key))
            .or_default()
            .push(place);
    }
    let mut violations = Vec::new();
    for ((_, key), mut places) in by_client_and_key {
        places.sort_by_key(|&place| history.records[place].begun);
        let mut seen = SeenVersions::default();
        let mut in_progress: BinaryHeap<Reverse<(Time, usize)>> = BinaryHeap::new();
        for place in places {
            let record = &history.records[place];
            while let Some(&Reverse((ended, earlier))) = in_progress.peek()
                && ended <= record.begun
            {
                in_progress.pop();
                seen.add(&history.records[earlier], key, replicas);
            }
            if !record.writes() {
                violations.push((place, seen.violations_by(record.version, replicas)));
            }
            in_progress.push(Reverse((record.ended, place)));
        }
    }
    violations
}

impl SeenVersions {
    fn add(&mut self, record: &Record, key: KeyId, replicas: &mut Replicas) {
        let seen = &mut self.0[usize::from(!record.writes())];
        *seen = Some(seen.map_or(record.version, |seen| {
            replicas.join(key, seen, record.version)
        }));
    }

    /// The guarantees that a read violates if it returns `version`.
    fn violations_by(&self, version: Version, replicas: &Replicas) -> ViolatedGuarantees {
        let lacks =
            |seen: Option<Version>| seen.is_some_and(|seen| !replicas.covers(version, seen));
        let violations = BY_INCLUSION
            .into_iter()
            .zip(self.0)
            .filter(|&(_, seen)| lacks(seen));
        violations.map(|(guarantee, _)| guarantee).collect()
    }
}

/// Counts the operations of users with sessions, and the session guarantees that these operations
/// violated.
pub(crate) fn count_session_violations(
    case: &Case,
    namespaces: &mut [NamespaceState],
    history: &History,
) {
    if case.session_clients().next().is_none() {
        return;
    }
    let is_counted = |record: &Record| {
        let is_measured = record.measured && record.status() == Status::Done;
        is_measured
            && case.populations[record.client.population]
                .sessions
                .is_some()
    };
    let mut went_back = Vec::new();
    let mut count =
        |state: &mut NamespaceState, place: usize, guarantees, violations: ViolatedGuarantees| {
            let record = &history.records[place];
            if is_counted(record) {
                let sessions = &mut state.tally.location(record.location).sessions;
                if record.writes() {
                    sessions.writes.count(guarantees, violations);
                } else {
                    sessions.reads.count(guarantees, violations);
                }
                went_back.extend(
                    violations
                        .contains(Guarantee::MonotonicReads)
                        .then_some(place),
                );
            }
        };
    for (place, violations) in history.violations().into_iter().enumerate() {
        let namespace = history.records[place].namespace;
        if !history.unordered.contains(&namespace) {
            count(
                &mut namespaces[namespace],
                place,
                &Guarantee::ALL[..],
                violations,
            );
        }
    }
    for &namespace in &history.unordered {
        let state = &mut namespaces[namespace];
        for (place, violations) in violations_by_inclusion(history, namespace, &mut state.replicas)
        {
            count(state, place, &BY_INCLUSION[..], violations);
        }
    }
    for (place, step) in steps_back(history, &went_back) {
        let tally = &mut namespaces[history.records[place].namespace.index()].tally;
        tally.step_back.record(step.as_nanos());
    }
}
