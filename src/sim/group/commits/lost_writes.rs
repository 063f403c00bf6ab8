//! Tracks writes that drop out of the surviving history, because a disk was destroyed or a new term
//! started without them.
//!
//! A write that was simply overwritten within that history isn't lost. Conversely, a lost write
//! stays lost even if its key is written again.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::replication::AppliedVersion;

use super::Oracle;
use crate::context::Context;
use crate::counters::{NamespaceCounters, Segmented};
use crate::group::ReplicaGroup;
use crate::group::membership::MissedWrite;
use crate::oracle::{FreedVersion, Ledger, LossCause};
use crate::trace::StepKind;
use crate::trial::{OpScope, Trial};

/// Lost versions, by key and version number. A version counts as a lost write only if it commits.
#[derive(Debug, Default)]
pub(crate) struct LostWrites {
    by_key: FxHashMap<KeyId, BTreeMap<u32, LostVersion>>,
    /// Versions that replicas still hold even though the ledger discarded them due to clock skew.
    /// This happens when the superseding write was lost or belongs to another term. Maps (key,
    /// version number) to the commit time, if the commit is measured.
    kept: BTreeMap<(KeyId, u32), Option<Time>>,
    /// Whether the lost-write count depends on versions that the ledger may have freed.
    pub(crate) needs_freed: bool,
}

#[derive(Clone, Copy, Debug)]
struct LostVersion {
    /// The preceding version's number.
    previous: u32,
    /// The newest version number lost along with this version, which it would have overwritten.
    newest: u32,
    loss: LossCause,
    /// The commit time, saved here once the ledger frees its own record.
    freed_commit: Option<Time>,
}

impl LostWrites {
    /// Marks the versions in `(after, up_to]` as lost. A version that is already lost keeps its
    /// original cause.
    pub(super) fn add(
        &mut self,
        ledger: &Ledger,
        key: KeyId,
        after: u32,
        up_to: u32,
        loss: LossCause,
    ) {
        self.needs_freed |= after < up_to && ledger.may_have_freed(key, Version::present(after));

        let mut number = up_to;
        while number > after {
            let lost = LostVersion {
                previous: ledger.number_before(key, number),
                newest: up_to,
                loss,
                freed_commit: None,
            };
            let versions = self.by_key.entry(key).or_default();
            versions.entry(number).or_insert(lost);
            number = lost.previous;
        }

        // Also mark the `kept` versions. The loop above skips them because the ledger considers
        // them discarded.
        let kept = self.kept.range((key, after + 1)..).map(|(&id, _)| id);
        for (_, number) in kept.take_while(|&id| id <= (key, up_to)) {
            let lost = LostVersion {
                previous: ledger.number_before(key, number).max(after),
                newest: up_to,
                loss,
                freed_commit: None,
            };
            let versions = self.by_key.entry(key).or_default();
            versions.entry(number).or_insert(lost);
        }
    }

    /// Records that a replica in the current term stored `version`.
    ///
    /// A version that was marked lost while still in flight is now recovered. Earlier versions lost
    /// in the same event then count as overwritten instead of lost.
    #[inline]
    pub(crate) fn record_stored(&mut self, key: KeyId, version: Version) {
        let Some(versions) = self.by_key.get_mut(&key) else {
            return;
        };
        if let Some(recovered) = versions.remove(&version.number()) {
            versions.retain(|&number, lost| {
                number > version.number() || lost.newest != recovered.newest
            });
        }
    }

    /// Saves a lost version's commit time when the ledger frees it. Ignores versions that aren't
    /// lost.
    pub(crate) fn record_freed(&mut self, key: KeyId, freed: FreedVersion) {
        if let Some(versions) = self.by_key.get_mut(&key)
            && let Some(lost) = versions.get_mut(&freed.number)
        {
            lost.freed_commit = freed.committed;
        }
    }

    pub(crate) fn contains(&self, key: KeyId, version: Version) -> bool {
        self.by_key
            .get(&key)
            .is_some_and(|versions| versions.contains_key(&version.number()))
    }

    /// Returns why the first write after `version` was lost, or `None` if it wasn't.
    pub(crate) fn loss_after(&self, key: KeyId, version: Version) -> Option<LossCause> {
        let (_, next) = self
            .by_key
            .get(&key)?
            .range(version.number() + 1..)
            .next()?;
        (next.previous <= version.number()).then_some(next.loss)
    }

    /// Calls `visit` with the key and commit time of each lost write that had committed.
    fn for_each_commit(&self, ledger: &Ledger, mut visit: impl FnMut(KeyId, Time)) {
        for (&key, versions) in &self.by_key {
            for (&number, lost) in versions {
                let in_ledger = ledger.commit_times(
                    key,
                    Version::present(number - 1),
                    Version::present(number),
                );
                let kept = self.kept.get(&(key, number)).copied().flatten();
                for at in in_ledger.chain(lost.freed_commit).chain(kept) {
                    visit(key, at);
                }
            }
        }
    }
}

impl ReplicaGroup<'_> {
    /// Rolls a key back to an older version on `replica`. Every fault-induced rollback goes through
    /// this method.
    pub(crate) fn roll_back(
        &mut self,
        context: &mut Context,
        replica: ReplicaIx,
        MissedWrite { key, version }: MissedWrite,
        loss: LossCause,
    ) {
        let dropped = self.replicas.overwrite(replica, key, version);
        if dropped == version {
            return;
        }

        self.rollbacks += 1;
        if context.scope == OpScope::Writes {
            self.applied_log.push(AppliedVersion {
                key,
                replica,
                held: version,
                at: context.now(),
            });
        }
        context.record_step(self.id.namespace, key, || StepKind::RolledBack {
            replica,
            stored_version: version,
            loss,
        });
    }

    /// Resets a replica to its initial contents and takes it down until it has rebuilt. Versions
    /// that survive on no other replica and in no voter's log are lost.
    pub(crate) fn lose_disk(&mut self, context: &mut Context, replica: ReplicaIx) {
        if !self.spec.has_faults {
            return;
        }
        self.membership[replica].lose_disk();
        let unapplied = self.unapplied.newest(&[replica]);
        self.unapplied.drop_if(replica, |_| true);

        for key in self.received_keys_with(&unapplied) {
            let version = if self.is_stand_in(replica) {
                Version::NONE
            } else {
                self.initial_versions.get(key)
            };
            let mut destroyed = self.surviving_version(replica, key);
            // In a leaderless system, a write can commit before any replica applies it.
            if self.leader().is_none()
                && let Some(&accepted) = unapplied.get(&key)
            {
                destroyed = self.replicas.join(key, destroyed, accepted);
            }
            self.roll_back(
                context,
                replica,
                MissedWrite { key, version },
                LossCause::Disk,
            );

            if destroyed != version && self.newest_surviving(key) < destroyed {
                self.membership.only_in_logs.push(MissedWrite {
                    key,
                    version: destroyed,
                });
            }
        }

        if !self.committed_log_survives() {
            for MissedWrite { key, version } in std::mem::take(&mut self.membership.only_in_logs) {
                let surviving = self.newest_surviving(key);
                self.commits
                    .lose_versions(key, surviving, version, LossCause::Disk);
            }
        }
    }

    /// Returns whether every committed write is guaranteed to survive in some voter's log. That
    /// requires a policy with elections, and fewer lost voter disks than the write quorum size.
    fn committed_log_survives(&self) -> bool {
        let Some(rules) = self.spec.policy.election() else {
            return false;
        };

        let data_voters = self
            .placement
            .replicas()
            .filter(|&replica| rules.voters.contains(replica) && !rules.arbiters.contains(replica));
        let wiped_voters = data_voters.filter(|&voter| !self.membership[voter].has_disk());
        wiped_voters.count() < usize::from(rules.write_quorum())
    }

    /// Marks a new write as lost right away if its coordinator still follows a deposed primary.
    /// Does nothing if clocks aren't modeled and the current leader already has `new` or a later
    /// version.
    #[inline]
    pub(crate) fn lose_if_deposed(&mut self, coordinator: LocationIx, key: KeyId, new: Version) {
        if let Some(old) = self.terms.old_at(coordinator)
            && let Oracle::Live(ledger) = &self.commits.oracle
            && let Some(leader) = self.leader()
            && (self.clocks.is_some() || self.replicas.latest_version(leader, key) < new)
        {
            self.commits
                .lost_writes
                .add(ledger, key, new.number() - 1, new.number(), old.loss);
        }
    }

    /// Adds `new` to `kept` if replicas will store it even though an earlier write has a later
    /// timestamp. This happens, for example, when the earlier write was lost in a failover.
    pub(crate) fn record_if_kept(&mut self, coordinator: LocationIx, key: KeyId, new: Version) {
        if !self.spec.has_faults || self.commits.ordinal(key, new).superseded_by().is_none() {
            return;
        }

        let held = match self.leader_for(coordinator) {
            Some(leader) => self.replicas.latest_version(leader, key),
            None => self.replicas.join_all(key),
        };
        if held < new {
            self.commits
                .lost_writes
                .kept
                .insert((key, new.number()), None);
        }
    }

    /// Records whether replicas discard a measured commit because of clock skew. A discarded write
    /// also counts as lost.
    pub(crate) fn count_superseded(
        &mut self,
        key: KeyId,
        version: Version,
        now: Time,
        weight: u64,
        counters: &mut Segmented<NamespaceCounters>,
    ) {
        let mut is_discarded = self.commits.ordinal(key, version).superseded_by().is_some();
        if let Some(kept) = self
            .commits
            .lost_writes
            .kept
            .get_mut(&(key, version.number()))
        {
            *kept = Some(now);
            is_discarded = false;
        }
        counters.record(now, |counters| {
            counters.superseded.count_weighted(is_discarded, weight);
        });
        if is_discarded {
            counters.count_lost_write(now, weight);
        }
    }

    /// Sets `needs_freed` if the ledger may have freed a version that
    /// [`ReplicaGroup::count_lost_writes`] needs. Runs at the end of a trial.
    pub(crate) fn check_final_versions(&mut self) {
        let Oracle::Live(ledger) = &self.commits.oracle else {
            return;
        };
        for &key in self.commits.lost_writes.by_key.keys() {
            let newest = self.replicas.join_all(key);
            self.commits.lost_writes.needs_freed |= ledger.may_have_freed(key, newest);
        }
    }

    /// Counts the measured writes that were lost, and records a permanent loss for each key that no
    /// later write repaired.
    pub(crate) fn count_lost_writes(
        &mut self,
        trial: &Trial,
        counters: &mut Segmented<NamespaceCounters>,
    ) {
        let Oracle::Live(ledger) = &mut self.commits.oracle else {
            return;
        };

        self.commits.lost_writes.for_each_commit(ledger, |key, at| {
            if trial.case.measures_commit(self.id.namespace, at) {
                counters.count_lost_write(at, trial.weight(self.id.namespace, key, at));
            }
        });

        // Measure staleness only until traffic ends, since no write can repair the key after the
        // last sampling window.
        let end = trial.traffic_until(trial.case.plan.duration);
        for &key in self.commits.lost_writes.by_key.keys() {
            let newest = self.replicas.join_all(key);
            let check = ledger.check(key, newest, end, end);
            if check.is_stale() {
                let readers = &self.spec.visibility.readers;
                let age = check.stale_by(end);
                counters.total.record_permanent_loss(readers, age);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: KeyId = KeyId(0);

    fn version(number: u32) -> Version {
        Version::present(number)
    }

    fn lose(ranges: &[(u32, u32)]) -> LostWrites {
        let mut lost = LostWrites::default();
        for &(after, up_to) in ranges {
            lost.add(&Ledger::default(), KEY, after, up_to, LossCause::Disk);
        }
        lost
    }

    fn numbers(lost: &LostWrites) -> Vec<u32> {
        lost.by_key[&KEY].keys().copied().collect()
    }

    /// Checks that a lost version is recovered once a replica stores it. A disk failure loses
    /// versions 3 to 5 while 4 is in flight. After 4 arrives, only 5 stays lost, even when 6 is
    /// written.
    #[test]
    fn in_flight_version_is_recovered() {
        let mut lost = lose(&[(2, 5)]);
        assert_eq!(lost.loss_after(KEY, version(1)), None);
        assert_eq!(lost.loss_after(KEY, version(2)), Some(LossCause::Disk));

        lost.record_stored(KEY, version(4));
        lost.record_stored(KEY, version(6));
        assert_eq!(numbers(&lost), [5]);
        assert_eq!(lost.loss_after(KEY, version(2)), None);
        assert_eq!(lost.loss_after(KEY, version(5)), None);
    }

    /// After versions 3 to 5 are lost, the next primary also loses its disk, and with it versions
    /// 2, 6, and 7. Recovering version 7 doesn't restore 3 to 5, because they were never in its
    /// history.
    #[test]
    fn overlapping_losses_stay_separate() {
        let mut lost = lose(&[(2, 5), (1, 7)]);
        assert_eq!(numbers(&lost), [2, 3, 4, 5, 6, 7]);

        lost.record_stored(KEY, version(7));
        assert_eq!(numbers(&lost), [3, 4, 5]);
    }
}
