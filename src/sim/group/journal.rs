//! The recent writes of each key, for catch-ups that replay a log.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Time, Version};
use edgelag_model::replication::AppliedVersion;

use crate::group::ReplicaGroup;
use crate::group::membership::MissedWrite;

/// The versions of each key that some replica may still lack, oldest first. Each has the time at
/// which the first replica applied it.
pub(crate) type Journal = FxHashMap<KeyId, VecDeque<(Time, Version)>>;

impl ReplicaGroup<'_> {
    /// Adds a version to the journal if it is new, and forgets those that all replicas have.
    pub(crate) fn record_in_journal(&mut self, applied: &AppliedVersion) {
        let AppliedVersion { key, held, at, .. } = *applied;
        let Some(journal) = &mut self.journal else {
            return;
        };
        let versions = journal.entry(key).or_default();
        if versions.back().is_some_and(|&(_, last)| last >= held) {
            return;
        }

        let oldest_held = self
            .placement
            .replicas()
            .filter(|&replica| !self.spec.policy.is_arbiter(replica))
            .map(|replica| self.replicas.latest_version(replica, key))
            .min();
        versions.drain(..versions.partition_point(|&(_, version)| Some(version) <= oldest_held));
        versions.push_back((at, held));
    }

    /// The writes that take a replica to the `missed` versions, in order. A log contains every write
    /// of a key; otherwise only the newest one is sent.
    pub(crate) fn writes_to_replay(
        &self,
        replica: ReplicaIx,
        missed: &[MissedWrite],
    ) -> Vec<MissedWrite> {
        let Some(journal) = &self.journal else {
            return missed.to_vec();
        };

        let mut received = self.unapplied.newest(&[replica]);
        for write in self.membership[replica].transfer.writes() {
            let newest = received.entry(write.key).or_insert(write.version);
            *newest = write.version.max(*newest);
        }

        let mut writes = Vec::new();
        for &target in missed {
            let key = target.key;
            let held = self.replicas.latest_version(replica, key);
            let newest = received
                .get(&key)
                .map_or(held, |&version| version.max(held));
            if target.version <= newest {
                continue;
            }

            let mut target_applied_at = Time::NEVER;
            for &(at, version) in journal.get(&key).into_iter().flatten() {
                let write = MissedWrite { key, version };
                if version >= target.version {
                    target_applied_at = at;
                    break;
                }
                if version > newest && !self.commits.lost_writes.contains(key, version) {
                    writes.push((at, write));
                }
            }
            writes.push((target_applied_at, target));
        }

        writes.sort_by_key(|&(at, _)| at);
        writes.into_iter().map(|(_, write)| write).collect()
    }
}
