//! Checks session guarantees when replicas merge writes.
//!
//! Merged versions are only partially ordered, so the check uses set inclusion: a version covers
//! another if it contains all of the other's writes. For a given client and key, a read must cover:
//!
//! - Every earlier write, to satisfy *read your writes*.
//! - Every earlier read, to satisfy *monotonic reads*.
//!
//! An operation is earlier if it had completed when the read started. *Monotonic writes* and
//! *writes follow reads* aren't checked: they constrain write order, and set inclusion orders
//! versions the same way for every reader.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use edgelag_base::{KeyId, Time, Version};
use edgelag_model::replication::Replicas;

use crate::group::ReplicaGroups;
use crate::oracle::{ClientId, Guarantee, ViolatedGuarantees};
use crate::session::history::{History, OpStatus, Record};

/// The guarantees that apply to partially ordered versions.
pub(super) const INCLUSION_GUARANTEES: [Guarantee; 2] =
    [Guarantee::ReadYourWrites, Guarantee::MonotonicReads];

/// Checks each successful read in `record_indices`, which must all belong to one namespace. Stores
/// the results in `violations`, which is parallel to `history.records`.
pub(super) fn check_by_inclusion(
    history: &History,
    record_indices: &[usize],
    groups: &mut ReplicaGroups,
    violations: &mut [ViolatedGuarantees],
) {
    let records = &history.records;

    let mut by_client_and_key: BTreeMap<(ClientId, KeyId), Vec<usize>> = BTreeMap::new();
    for &index in record_indices {
        let record = &records[index];
        if record.status() == OpStatus::Done {
            let indices = by_client_and_key.entry((record.client, record.key));
            indices.or_default().push(index);
        }
    }

    for ((_, key), mut indices) in by_client_and_key {
        let replicas = &mut groups.for_key_mut(key).replicas;
        indices.sort_by_key(|&index| records[index].started_at);

        let mut seen = SeenVersions::default();
        let mut in_progress: BinaryHeap<Reverse<(Time, usize)>> = BinaryHeap::new();
        for index in indices {
            let record = &records[index];
            while let Some(&Reverse((ended, earlier))) = in_progress.peek()
                && ended <= record.started_at
            {
                in_progress.pop();
                seen.add(&records[earlier], replicas);
            }

            if !record.is_write() {
                violations[index] = seen.check_read(record.version(), replicas);
            }
            in_progress.push(Reverse((record.precedes_from(), index)));
        }
    }
}

/// The versions of one key that a client has observed.
#[derive(Clone, Copy, Default)]
struct SeenVersions {
    /// The join (least upper bound) of all versions that the client has written.
    written: Option<Version>,
    /// The join of all versions that the client has read.
    read: Option<Version>,
}

impl SeenVersions {
    fn add(&mut self, record: &Record, replicas: &mut Replicas) {
        let seen = if record.is_write() {
            &mut self.written
        } else {
            &mut self.read
        };
        *seen = match *seen {
            Some(earlier) => Some(replicas.join(record.key, earlier, record.version())),
            None => Some(record.version()),
        };
    }

    /// Returns the guarantees that a read would violate by returning `version`.
    fn check_read(&self, version: Version, replicas: &Replicas) -> ViolatedGuarantees {
        let requirements = [
            (Guarantee::ReadYourWrites, self.written),
            (Guarantee::MonotonicReads, self.read),
        ];
        requirements
            .into_iter()
            .filter(|(_, seen)| seen.is_some_and(|seen| !replicas.covers(version, seen)))
            .map(|(guarantee, _)| guarantee)
            .collect()
    }
}
