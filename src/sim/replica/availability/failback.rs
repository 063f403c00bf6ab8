//! Returns leadership to the preferred location (the initial leader's) after a failover.
//!
//! Unlike an election, the handoff is graceful, as with Raft's leadership transfer (Ongaro's
//! dissertation, section 3.10). The leader stops taking requests, drains those in flight for up to
//! one election timeout, and then steps down. Clients normally see a pause of about one round trip
//! and no errors.

use edgelag_base::{Duration, ReplicaIx};

use crate::context::Context;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::group::membership::Failback;
use crate::replica::ReplicaHandler;

/// How often a draining leader checks for requests in flight.
const DRAIN_INTERVAL: Duration = Duration::from_millis(5);

impl ReplicaHandler<'_, '_> {
    /// Starts, continues, or abandons the handoff to the preferred leader.
    pub(super) fn advance_failback(&mut self) {
        let now = self.context.now();
        let Some(rules) = self.group.spec.policy.election() else {
            return;
        };
        let deadline = match self.group.membership.leadership.failback {
            Failback::Waiting { until } if until <= now => now + rules.timeout,
            Failback::Draining { deadline } => deadline,
            Failback::Idle | Failback::Waiting { .. } => return,
        };

        let successor = self.group.preferred_successor(self.context);
        if successor.is_some() && now < deadline && self.leader_has_requests_in_flight() {
            self.group.membership.leadership.failback = Failback::Draining { deadline };
            self.group
                .schedule_change(self.context, DRAIN_INTERVAL, MembershipChange::FailbackDue);
            return;
        }

        self.group.membership.leadership.failback = Failback::Idle;
        match successor {
            Some(successor) => {
                self.group.membership.leadership.has_handed_off =
                    !self.group.is_recovering(self.context);
                self.take_over(successor);
            }
            None => self.resend_parked(),
        }
    }

    fn leader_has_requests_in_flight(&mut self) -> bool {
        self.replica_ops.running.iter_mut().any(|(_, running)| {
            running.group == self.group.id
                && !running.is_probe
                && running.is_accepted
                && !running.has_result
                && running.response.is_none()
                && self.group.needs_stable_leader(&running.replica_op)
        })
    }
}

impl ReplicaGroup<'_> {
    /// Starts the failback timer once a replica in the preferred location can take over. Cancels
    /// the timer if none can.
    pub(super) fn review_failback(&mut self, context: &mut Context) {
        let Some(delay) = self.spec.policy.election().and_then(|rules| rules.failback) else {
            return;
        };

        let has_successor = self.preferred_successor(context).is_some();
        let state = &mut self.membership.leadership.failback;
        match *state {
            Failback::Idle if has_successor => {
                *state = Failback::Waiting {
                    until: context.now() + delay,
                };
                self.schedule_change(context, delay, MembershipChange::FailbackDue);
            }
            Failback::Waiting { .. } if !has_successor => *state = Failback::Idle,
            Failback::Idle | Failback::Waiting { .. } | Failback::Draining { .. } => {}
        }
    }

    /// Returns a caught-up replica that is preferred over the leader and can reach it. Returns `None`
    /// if the leader can no longer lead.
    fn preferred_successor(&self, context: &Context) -> Option<ReplicaIx> {
        let leader = self
            .leader()
            .filter(|&leader| self.can_lead(context, leader))?;
        self.preferred_over(leader)?.into_iter().find(|&replica| {
            !self.membership[replica].is_catching_up()
                && self.can_lead(context, replica)
                && self.can_query(context, replica, leader)
        })
    }

    /// Lists the electable replicas that should lead instead of `leader`, best first. Unless leaders
    /// are balanced, any in the initial leader's location will do.
    fn preferred_over(&self, leader: ReplicaIx) -> Option<Vec<ReplicaIx>> {
        if !self.preferred_leaders.is_empty() {
            let preferred = self.preferred_leaders.iter().copied();
            return Some(preferred.take_while(|&replica| replica != leader).collect());
        }

        let electable = self.spec.policy.election()?.electable;
        let location = self.placement.enclosing_location(self.initial_leader()?);
        let is_there = |replica| self.placement.enclosing_location(replica) == location;
        let replicas = self.placement.replicas();
        (!is_there(leader)).then(|| {
            replicas
                .filter(|&replica| electable.contains(replica) && is_there(replica))
                .collect()
        })
    }
}
