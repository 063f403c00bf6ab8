//! Recovers from disk loss. The replica copies its peers' data before it serves requests again. A
//! rebuilt leader also starts a new term, because it may have lost writes.

use edgelag_base::{Duration, ReplicaIx};

use crate::context::Context;
use crate::context::budget::RepeatingTimer;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::oracle::LossCause;
use crate::replica::ReplicaHandler;

/// The delay between rebuild attempts while no source is reachable.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

impl ReplicaGroup<'_> {
    /// Restarts a primary empty and wipes its backups, if the policy allows. Returns `false` if
    /// `replica` must rebuild instead.
    pub(super) fn try_restart_empty(&mut self, context: &mut Context, replica: ReplicaIx) -> bool {
        let wipes = self.spec.policy.wipes_backups() && self.leader() == Some(replica);
        if wipes {
            self.membership[replica].end_rebuild();
            self.start_term(context, replica, LossCause::Wipe);
        }
        wipes
    }

    /// Schedules the rebuild's completion, or a retry if no source is reachable.
    pub(super) fn start_rebuild(&self, context: &mut Context, replica: ReplicaIx) {
        let loss = self.membership[replica].disk_generation();
        if let Some(duration) = self.rebuild_duration(context, replica) {
            let done = MembershipChange::DataCopied { replica, loss };
            self.schedule_change(context, duration, done);
        } else {
            context
                .budget
                .count_timer(self.id.namespace, RepeatingTimer::Rebuild);
            let retry = MembershipChange::CopiesData { replica, loss };
            self.schedule_change(context, RETRY_INTERVAL, retry);
        }
    }

    /// Returns the rebuild time: one round trip to the nearest reachable peer with intact data.
    /// Returns `None` if `replica` must wait for such a peer, or zero if waiting is pointless
    /// because no copy survives or traffic has ended.
    fn rebuild_duration(&self, context: &Context, replica: ReplicaIx) -> Option<Duration> {
        let location = self.placement.at[replica];
        let mut has_surviving_copy = false;
        for &other in &self.spec.placement.nearest[location] {
            if other == replica
                || !self.membership[other].has_disk()
                || self.spec.policy.is_arbiter(other)
            {
                continue;
            }
            if self.can_query(context, replica, other) {
                return Some(self.base_round_trip(context, replica, other));
            }
            has_surviving_copy = true;
        }

        // Stop retrying when traffic ends, or the trial might never terminate.
        if has_surviving_copy
            && context.now() < context.trial.case.traffic_times(self.id.namespace).end
        {
            None
        } else {
            Some(Duration::ZERO)
        }
    }
}

impl ReplicaHandler<'_, '_> {
    /// Copies data from all reachable peers to `replica`. If the sources have since failed,
    /// restarts the rebuild and returns `false`.
    pub(super) fn complete_rebuild(&mut self, replica: ReplicaIx) -> bool {
        if self.group.rebuild_duration(self.context, replica).is_none() {
            self.group.start_rebuild(self.context, replica);
            return false;
        }
        self.group.membership[replica].end_rebuild();

        let is_leader = self.group.leader() == Some(replica);
        let writes = if is_leader {
            self.group.inherit(self.context, replica)
        } else {
            let sources = self.group.reachable_replicas(self.context, replica);
            self.group
                .writes_to_resend(replica, &sources, self.context.now())
        };
        self.store_missed(replica, &writes);

        if is_leader {
            self.group
                .start_term(self.context, replica, LossCause::Disk);
        }
        true
    }
}
