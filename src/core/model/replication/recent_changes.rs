//! The last changes of the replicas of a namespace.
//!
//! The direct execution computes a read when it begins, without events at the replicas. When the
//! read ends, it looks back: if a replica has changed meanwhile, it needs the version that the
//! replica had when the read arrived there.

use std::collections::VecDeque;

use crate::base::{KeyId, ReplicaIx, Span, Time, Version};

/// A record that a replica has replaced its version of a key.
#[derive(Clone, Copy, Debug)]
struct VersionChange {
    at: Time,
    key: KeyId,
    replica: ReplicaIx,
    /// The version that the replica had until then.
    before: Version,
    /// Whether the change happened after reads of the same instant had begun. This is rare: within
    /// an instant, the event queue usually runs changes before reads.
    is_late: bool,
}

impl VersionChange {
    #[inline]
    fn concerns(&self, replica: ReplicaIx, key: KeyId) -> bool {
        self.key == key && self.replica == replica
    }
}

/// Changes in order of time, as far back as a read needs them.
#[derive(Clone, Debug, Default)]
pub struct RecentChanges {
    changes: VecDeque<VersionChange>,
    /// The longest time that a read looks back. `None` if no read does; nothing is recorded then.
    longest_read: Option<Span>,
}

impl RecentChanges {
    /// From now on, keeps each change for at least `read_duration`. The direct execution calls this
    /// with the duration of each read that it begins.
    pub fn keep_for(&mut self, read_duration: Span) {
        self.longest_read = self.longest_read.max(Some(read_duration));
    }

    /// Records that a replica has replaced the version `before`, and forgets the changes that no
    /// read needs any more.
    #[inline]
    pub(super) fn record(&mut self, at: Time, key: KeyId, replica: ReplicaIx, before: Version) {
        let Some(longest_read) = self.longest_read else {
            return;
        };

        while let Some(oldest) = self.changes.front()
            && oldest.at + longest_read < at
        {
            self.changes.pop_front();
        }

        self.changes.push_back(VersionChange {
            at,
            key,
            replica,
            before,
            is_late: false,
        });
    }

    /// Marks all changes at the instant `at` as late. The simulation calls this when a policy has
    /// run at an instant in which reads had already begun, so these reads may have missed the
    /// changes.
    pub fn note_late(&mut self, at: Time) {
        for change in self.changes.iter_mut().rev() {
            if change.at != at {
                break;
            }
            change.is_late = true;
        }
    }

    /// Whether a replica has changed its version of a key at the instant `at`, and
    /// [`RecentChanges::note_late`] has marked this change.
    #[inline]
    pub fn is_late(&self, replica: ReplicaIx, key: KeyId, at: Time) -> bool {
        self.newest_first()
            .take_while(|change| change.at >= at)
            .any(|change| change.is_late && change.at == at && change.concerns(replica, key))
    }

    /// The version that a replica had at a moment; `None` if it has not changed since.
    #[inline]
    pub(super) fn version_at(&self, replica: ReplicaIx, key: KeyId, at: Time) -> Option<Version> {
        let first_change_since = self
            .newest_first()
            .take_while(|change| change.at > at)
            .filter(|change| change.concerns(replica, key))
            .last()?;

        Some(first_change_since.before)
    }

    /// Whether any replica has changed its version of a key at or after a moment.
    #[inline]
    pub fn any_since(&self, key: KeyId, since: Time) -> bool {
        self.newest_first()
            .take_while(|change| change.at >= since)
            .any(|change| change.key == key)
    }

    #[inline]
    fn newest_first(&self) -> impl Iterator<Item = &VersionChange> {
        self.changes.iter().rev()
    }
}
