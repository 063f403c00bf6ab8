//! Session guarantees if replicas merge. The versions of a key then have no single order, so reads
//! are checked by inclusion: whether one version includes all writes of another.
//!
//! Operation a of a client precedes its operation b if a had been answered when b began. A read
//! violates *read your writes* if its result does not include everything that the client had
//! written to the key before. It violates *monotonic reads* if its result does not include
//! everything that the client had read from the key before. The other two guarantees concern the
//! order of writes. Inclusion defines this order in the same way for all readers, so these
//! guarantees are not checked.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use edgelag_base::{KeyId, Time, Version};
use edgelag_model::replication::Replicas;

use crate::oracle::{ClientId, Guarantee, ViolatedGuarantees};
use crate::session::history::{History, Record, Status};

/// The guarantees that are checked by inclusion.
pub(super) const INCLUSION_GUARANTEES: [Guarantee; 2] =
    [Guarantee::ReadYourWrites, Guarantee::MonotonicReads];

/// Checks each answered read among the records of a namespace, which have these indices. Stores the
/// guarantees that it violated in `violations`, which has the order of the history.
pub(super) fn check_by_inclusion(
    history: &History,
    record_indices: &[usize],
    replicas: &mut Replicas,
    violations: &mut [ViolatedGuarantees],
) {
    let records = &history.records;

    let mut by_client_and_key: BTreeMap<(ClientId, KeyId), Vec<usize>> = BTreeMap::new();
    for &index in record_indices {
        let record = &records[index];
        if record.status() == Status::Done {
            let indices = by_client_and_key.entry((record.client, record.key));
            indices.or_default().push(index);
        }
    }

    for mut indices in by_client_and_key.into_values() {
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
            in_progress.push(Reverse((record.ended_at(), index)));
        }
    }
}

/// What a client has seen of one key.
#[derive(Clone, Copy, Default)]
struct SeenVersions {
    /// The join of all versions that it has written.
    written: Option<Version>,
    /// The join of all versions that it has read.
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

    /// The guarantees that a read violates if it returns `version`.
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
