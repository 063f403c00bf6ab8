//! Keeps recent writes per key, so that log-based catch-up can replay intermediate versions too.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Time, Version};
use edgelag_model::replication::AppliedVersion;

use crate::group::ReplicaGroup;
use crate::group::membership::MissedWrite;

/// The versions that some replica may still be missing, per key and oldest first. Each entry
/// includes the time the version was first applied anywhere.
pub(crate) type Journal = FxHashMap<KeyId, VecDeque<(Time, Version)>>;

impl ReplicaGroup<'_> {
    /// Appends a version to the journal if it's new, and prunes the versions that every
    /// data-bearing replica already has.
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

    /// Returns the writes that `replica` must apply, in order, to reach the `missed` versions.
    ///
    /// Log-based catch-up replays every intermediate write that wasn't lost. Without a journal, the
    /// replica gets only the newest version of each key. Writes that it is still storing are left out.
    pub(crate) fn writes_to_replay(
        &self,
        replica: ReplicaIx,
        missed: &[MissedWrite],
    ) -> Vec<MissedWrite> {
        let transfer = &self.membership[replica].transfer;
        let Some(journal) = &self.journal else {
            let is_new = |write: &MissedWrite| transfer.newest(write.key) != Some(write.version);
            let mut writes: Vec<_> = missed.iter().copied().filter(is_new).collect();

            // Keys are numbered by popularity, which a real transfer knows nothing about.
            let hash = self.stream.named("transfer order");
            writes.sort_by_key(|write| hash.substream(write.key.0.into()).bits());
            return writes;
        };

        let unapplied = self.unapplied.newest(&[replica]);
        let mut writes = Vec::new();
        for &target in missed {
            let key = target.key;
            let held = self.replicas.latest_version(replica, key);
            let received = unapplied.get(&key).copied().max(transfer.newest(key));
            let newest = received.map_or(held, |version| version.max(held));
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
