//! Rebuilding: a replica that has lost its disk copies the data of the other replicas before it
//! serves requests again. A leader then begins a new term, because it may lack what it had before.

use edgelag_base::{Duration, ReplicaIx};

use crate::budget::RepeatingTimer;
use crate::context::Context;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::oracle::LossCause;
use crate::replica::ReplicaHandler;

/// A replica that can reach no source retries after this time.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

impl ReplicaGroup<'_> {
    /// Lets a primary continue without the data that it has lost, if the policy does so. Returns
    /// whether it does.
    pub(super) fn try_restart_empty(&mut self, context: &mut Context, replica: ReplicaIx) -> bool {
        let wipes = self.spec.policy.wipes_backups() && self.leader() == Some(replica);
        if wipes {
            self.membership[replica].end_rebuild();
            self.start_term(context, replica, LossCause::Wipe);
        }
        wipes
    }

    /// Schedules the end of a replica's rebuild, or another attempt if it reaches no source.
    pub(super) fn start_rebuild(&self, context: &mut Context, replica: ReplicaIx) {
        let loss = self.membership[replica].disk_generation();
        if let Some(duration) = self.rebuild_duration(context, replica) {
            let done = MembershipChange::DataCopied { replica, loss };
            self.schedule_change(context, duration, done);
        } else {
            context
                .budget
                .count_timer(self.index, RepeatingTimer::Rebuild);
            let retry = MembershipChange::CopiesData { replica, loss };
            self.schedule_change(context, RETRY_INTERVAL, retry);
        }
    }

    /// One round trip to the nearest reachable replica that has its data; `None` if the replica has
    /// to wait for one.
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

        // Retries stop at the end of the trial, so that the trial ends.
        if has_surviving_copy && context.now() < context.trial.case.traffic_times(self.index).end {
            None
        } else {
            Some(Duration::ZERO)
        }
    }
}

impl ReplicaHandler<'_, '_> {
    /// Gives a replica the data of all replicas that it can reach now. Returns `false` if its
    /// sources have failed meanwhile, so that it has to start again.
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
