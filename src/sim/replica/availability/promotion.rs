//! Models a failover manager such as Patroni or Redis Sentinel, which detects an isolated primary
//! and picks a backup to promote.

use std::cmp::Reverse;

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::replication::ReplicaOp;

use crate::context::Context;
use crate::group::ReplicaGroup;

impl ReplicaGroup<'_> {
    /// Recomputes which replicas are isolated after a link fails or heals.
    pub(super) fn update_cut_off(&mut self, context: &Context) {
        let policy = &self.spec.policy;
        if !policy.promotes() && policy.fence_after().is_none() {
            return;
        }

        for replica in self.placement.replicas() {
            // A deposed primary never regains its backups, so it stays fenced until it steps down.
            let stays_cut_off = self.membership[replica].cut_off_since().is_some()
                && !self.terms.knows_leader(self.placement.at[replica]);
            let is_cut_off = stays_cut_off || self.is_cut_off(context, replica);
            self.membership[replica].set_cut_off(is_cut_off, context.now());
        }
    }

    /// Returns `true` if `replica` is partitioned from a majority of replicas or from every other
    /// location.
    fn is_cut_off(&self, context: &Context, replica: ReplicaIx) -> bool {
        let Some(faults) = &context.faults else {
            return false;
        };

        let replicas = self.placement.replicas();
        let unreachable = replicas.filter(|&other| !self.reaches(context, replica, other));
        if unreachable.count() > usize::from(self.placement.count() / 2) {
            return true;
        }

        let location = self.placement.at[replica];
        let location_count = context.trial.case.locations.len();
        let is_isolated = (0..location_count)
            .map(LocationIx::from_position)
            .all(|other| other == location || !faults.are_connected(location, other));
        // If the case has only two locations, a partition isolates both. Assume that only the
        // location named in the fault loses contact with the failover manager.
        is_isolated && (location_count > 2 || faults.is_cut_at(location))
    }

    /// Marks the backups that `write`, which commits at `now`, didn't wait for.
    pub(crate) fn mark_dropped_backups(&mut self, write: &ReplicaOp, now: Time) {
        if let Some(delay) = self.spec.policy.drop_backup_after() {
            let primary = write.serving_replica();
            for backup in self.placement.dropped_backups(primary, delay, now) {
                self.membership[backup].is_out_of_sync = true;
            }
        }
    }

    /// Picks the nearest live, electable backup that follows `primary` and is in sync.
    ///
    /// If the primary is up but isolated, the backup must be across the partition and not isolated
    /// itself. If the primary is down, an isolated backup is a last resort. A backup also ranks
    /// lower if it missed the new term that the primary started after a disk loss.
    pub(super) fn backup_to_promote(
        &self,
        context: &Context,
        primary: ReplicaIx,
    ) -> Option<ReplicaIx> {
        let electable = self.spec.policy.election()?.electable;
        let is_primary_up = self.membership[primary].is_up();
        let is_cut_off = |backup: ReplicaIx| self.membership[backup].cut_off_since().is_some();

        self.spec.placement.nearest[self.placement.at[primary]]
            .iter()
            .copied()
            .filter(|&backup| electable.contains(backup) && self.membership[backup].is_up())
            .filter(|&backup| !self.membership[backup].is_out_of_sync)
            .filter(|&backup| self.terms.knows_leader(self.placement.at[backup]))
            .filter(|&backup| {
                !is_primary_up || (!is_cut_off(backup) && !self.reaches(context, backup, primary))
            })
            .min_by_key(|&backup| (is_cut_off(backup), Reverse(self.replica_term(backup))))
    }
}
