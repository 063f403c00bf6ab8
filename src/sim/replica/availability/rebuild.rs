//! Rebuilding: a replica that has lost its disk copies the data of the other replicas before it
//! serves requests again. A leader then begins a new term, because it may lack what it had before.

use edgelag_base::{Duration, ReplicaIx};

use crate::budget::RepeatingTimer;
use crate::context::Context;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::oracle::Loss;
use crate::replica::ReplicaHandler;

/// A replica that can reach no source retries after this time.
const RETRY_AFTER: Duration = Duration::from_secs(1);

impl ReplicaGroup<'_> {
    /// Lets a primary continue without the data that it has lost, if the policy does so. Returns
    /// whether it does.
    pub(super) fn return_empty(&mut self, context: &mut Context, replica: ReplicaIx) -> bool {
        let wipes = self.spec.policy.wipes_backups() && self.leader() == Some(replica);
        if wipes {
            self.membership[replica].end_rebuild();
            self.begin_term(context, replica, Loss::Wipe);
        }
        wipes
    }

    /// Schedules the end of a replica's rebuild, or another attempt if it reaches no source.
    pub(super) fn begin_rebuild(&self, context: &mut Context, replica: ReplicaIx) {
        let loss = self.membership[replica].last_disk_loss();
        if let Some(duration) = self.rebuild_duration(context, replica) {
            let done = MembershipChange::DataCopied { replica, loss };
            self.schedule_change(context, duration, done);
        } else {
            context
                .budget
                .count_timer(self.index, RepeatingTimer::Rebuild);
            let retry = MembershipChange::CopiesData { replica, loss };
            self.schedule_change(context, RETRY_AFTER, retry);
        }
    }

    /// One round trip to the nearest reachable replica that has its data; `None` if the replica has
    /// to wait for one.
    fn rebuild_duration(&self, context: &Context, replica: ReplicaIx) -> Option<Duration> {
        let location = self.placement.at[replica];
        let mut is_data_left = false;
        for &other in &self.spec.placement.nearest[location] {
            if other == replica
                || !self.membership[other].has_disk()
                || self.spec.policy.is_arbiter(other)
            {
                continue;
            }
            if self.can_ask(context, replica, other) {
                return Some(self.base_round_trip(context, replica, other));
            }
            is_data_left = true;
        }

        // Retries stop at the end of the trial, so that the trial ends.
        if is_data_left && context.now() < context.trial.case.traffic_times(self.index).end {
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
            self.group.begin_rebuild(self.context, replica);
            return false;
        }
        self.group.membership[replica].end_rebuild();

        let leads = self.group.leader() == Some(replica);
        let copied = if leads {
            self.group.inherit(self.context, replica)
        } else {
            let sources = self.group.within_reach(self.context, replica);
            self.group
                .not_received_from(replica, &sources, self.context.now())
        };
        self.store_missed(replica, &copied);

        if leads {
            self.group.begin_term(self.context, replica, Loss::Disk);
        }
        true
    }
}
