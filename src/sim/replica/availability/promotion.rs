//! The view of an external service such as Patroni or Redis Sentinel: whether a primary is cut off,
//! and which backup replaces it.

use std::cmp::Reverse;

use edgelag_base::{LocationIx, ReplicaIx};

use crate::context::Context;
use crate::group::ReplicaGroup;

impl ReplicaGroup<'_> {
    /// Records which replicas are cut off, after a link has failed or recovered.
    pub(super) fn update_cut_off(&mut self, context: &Context) {
        let policy = &self.spec.policy;
        if !policy.promotes() && policy.fence_after().is_none() {
            return;
        }

        for replica in self.placement.replicas() {
            // The backups of a replaced primary don't come back, so it stays fenced until it steps down.
            let stays_cut_off = self.membership[replica].cut_off_since().is_some()
                && !self.terms.knows_leader(self.placement.at[replica]);
            let is_cut_off = stays_cut_off || self.is_cut_off(context, replica);
            self.membership[replica].set_cut_off(is_cut_off, context.now());
        }
    }

    /// Whether failed links separate a replica from a majority of the replicas, or from all other
    /// locations.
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
        // With only two locations, a cut leaves both alone. Then only the location that the fault
        // names counts as cut off from the service.
        is_isolated && (location_count > 2 || faults.is_cut_at(location))
    }

    /// The backup that replaces a primary which is down or cut off: the nearest one that is up,
    /// follows it, and is on the other side. If the primary is down, a backup that is cut off itself
    /// is better than none. So is one that has not heard of the loss of the primary's disk.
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
            .filter(|&backup| self.terms.knows_leader(self.placement.at[backup]))
            .filter(|&backup| {
                !is_primary_up || (!is_cut_off(backup) && !self.reaches(context, backup, primary))
            })
            .min_by_key(|&backup| (is_cut_off(backup), Reverse(self.replica_term(backup))))
    }
}
