//! Dispatches replica state transitions to failover and recovery.

use edgelag_base::{Duration, ReplicaIx};

use crate::context::Context;
use crate::counters::Transient;
use crate::event::priority;
use crate::event::{Event, MembershipChange};
use crate::group::ReplicaGroup;
use crate::replica::ReplicaHandler;
use crate::trace::{ReplicaChange, StepKind};

impl ReplicaHandler<'_, '_> {
    /// Applies a replica state transition and its immediate side effects.
    pub(crate) fn apply_membership_change(&mut self, change: MembershipChange) {
        if !self.group.spec.has_faults {
            return;
        }

        match change {
            MembershipChange::Down(replica) => self.start_outage(replica),
            MembershipChange::Detected(replica) => self.detect_outage(replica),
            MembershipChange::Up(replica) => self.end_outage(replica),
            MembershipChange::Restarts(replica) => {
                if self.group.membership[replica].take_restart(self.context.now()) {
                    self.end_outage(replica);
                }
            }
            MembershipChange::FailbackDue => self.advance_failback(),
            MembershipChange::CopiesData { replica, loss } => {
                if self.group.membership[replica].is_rebuilding(loss) {
                    self.group.start_rebuild(self.context, replica);
                }
            }
            MembershipChange::DataCopied { replica, loss } => {
                if self.group.membership[replica].is_rebuilding(loss)
                    && self.complete_rebuild(replica)
                {
                    self.return_to_service(replica);
                }
            }
            MembershipChange::RequestsMissed(replica) => {
                self.group.send_missed(self.context, replica);
            }
            MembershipChange::BatchDue(replica) => {
                self.group.send_next_batch(self.context, replica);
            }
            MembershipChange::ReceivesMissed(replica) => self.receive_missed(replica),
            MembershipChange::StoredMissed(replica) => self.apply_if_stored(replica),
            MembershipChange::LinksHealed => {
                self.group.review_leadership(self.context);
                self.resend_parked();
            }
            MembershipChange::Elected {
                candidate,
                election,
            } => self.complete_election(candidate, election),
        }

        self.group.review_failback(self.context);
        self.deliver_held_back();
    }

    /// Takes `replica` down, unless an overlapping fault already has.
    fn start_outage(&mut self, replica: ReplicaIx) {
        let is_first = self.group.membership[replica].start_outage();
        if is_first {
            self.record_change(replica, ReplicaChange::Down);
            self.group.elect_if_needed(self.context);
        }
    }

    /// Makes every location route around `replica` if it's still down.
    fn detect_outage(&mut self, replica: ReplicaIx) {
        self.group.membership[replica].detect();
        self.group.prefer_reachable_replicas(self.context);
        self.resend_parked();
    }

    /// Restarts `replica`, unless an overlapping fault is keeping it down.
    fn end_outage(&mut self, replica: ReplicaIx) {
        let was_last = self.group.membership[replica].end_outage();
        if !was_last {
            return;
        }

        if self.group.membership[replica].has_disk()
            || self.group.try_restart_empty(self.context, replica)
        {
            self.return_to_service(replica);
        } else {
            self.group.start_rebuild(self.context, replica);
        }
    }

    /// Puts a restarted replica back in service once it has its data. Peers detect the recovery
    /// immediately.
    fn return_to_service(&mut self, replica: ReplicaIx) {
        self.record_change(replica, ReplicaChange::Up);
        self.replay_due_writes(replica);

        self.group.membership[replica].detect();
        self.group.elect_if_needed(self.context);
        self.group.start_catch_up(self.context, replica);
        self.group.prefer_reachable_replicas(self.context);

        self.resend_parked();
    }

    /// Records a replica state change if any key in the namespace is being traced.
    pub(super) fn record_change(&mut self, replica: ReplicaIx, change: ReplicaChange) {
        self.context
            .record_group_step(self.group.id, StepKind::Changed { replica, change });
    }
}

impl ReplicaGroup<'_> {
    /// Schedules `change` to take effect in this namespace after `delay`.
    pub(super) fn schedule_change(
        &self,
        context: &mut Context,
        delay: Duration,
        change: MembershipChange,
    ) {
        context.note_transient(Transient::Timer, context.now()..context.now() + delay);

        let event = Event::Membership(self.id, change);
        context.schedule_after(delay, priority::WRITE, event);
    }
}
