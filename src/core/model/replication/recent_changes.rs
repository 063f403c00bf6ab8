//! The last changes of the replicas of a namespace. A read that is computed ahead asks for the
//! version that a replica had at a moment since it began.

use std::collections::VecDeque;

use crate::base::{KeyId, ReplicaIx, Span, Time, Version};

/// A replica has stored another version.
#[derive(Clone, Copy, Debug)]
struct Change {
    at: Time,
    key: KeyId,
    replica: ReplicaIx,
    /// The version that the replica had until then.
    before: Version,
    /// Whether reads of the same instant may have come before.
    is_late: bool,
}

/// Changes in order of time, as far back as a read needs them.
#[derive(Clone, Debug, Default)]
pub struct RecentChanges {
    changes: VecDeque<Change>,
    /// The longest time that a read has taken so far; `None` if none is computed ahead.
    longest_read: Option<Span>,
}

impl RecentChanges {
    /// A read begins that looks back after this time.
    pub fn keep_for(&mut self, read: Span) {
        self.longest_read = self.longest_read.max(Some(read));
    }

    #[inline]
    pub(super) fn record(&mut self, at: Time, key: KeyId, replica: ReplicaIx, before: Version) {
        if let Some(longest_read) = self.longest_read {
            while self
                .changes
                .front()
                .is_some_and(|oldest| oldest.at + longest_read < at)
            {
                self.changes.pop_front();
            }
            self.changes.push_back(Change {
                at,
                key,
                replica,
                before,
                is_late: false,
            });
        }
    }

    /// Notes that reads of this instant may have come before its changes.
    pub fn note_late(&mut self, at: Time) {
        self.changes
            .iter_mut()
            .rev()
            .take_while(|change| change.at == at)
            .for_each(|change| change.is_late = true);
    }

    /// Whether a replica has changed its version of a key at this instant, perhaps after reads.
    #[inline]
    pub fn is_late(&self, replica: ReplicaIx, key: KeyId, at: Time) -> bool {
        let mut changes = self
            .changes
            .iter()
            .rev()
            .take_while(|change| change.at >= at);
        changes.any(|change| {
            change.is_late && (change.at, change.key, change.replica) == (at, key, replica)
        })
    }

    /// The version that a replica had at a moment; `None` if it has not changed since.
    #[inline]
    pub(super) fn version_at(&self, replica: ReplicaIx, key: KeyId, at: Time) -> Option<Version> {
        let later = self
            .changes
            .iter()
            .rev()
            .take_while(|change| change.at > at);
        let first = later
            .filter(|change| change.key == key && change.replica == replica)
            .last();
        first.map(|change| change.before)
    }

    /// Whether any replica has changed its version of a key since a moment.
    #[inline]
    pub fn any_since(&self, key: KeyId, since: Time) -> bool {
        self.changes
            .iter()
            .rev()
            .take_while(|change| change.at >= since)
            .any(|change| change.key == key)
    }
}
