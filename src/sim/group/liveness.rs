//! Decides which nodes can serve requests during a fault, and steers traffic away from the rest.

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::replication::{
    Message, Participant, Placement, ReplicaOp, ReplicaOpKind, Timer,
};

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::membership::Failback;
use crate::group::terms::Term;
use crate::request::Request;

impl ReplicaGroup<'_> {
    /// Returns whether `node` is up. `coordinator` is the location that coordinates the replica op.
    #[inline]
    pub(crate) fn is_up(&self, node: Participant, coordinator: LocationIx) -> bool {
        if !self.spec.has_faults {
            return true;
        }
        match node {
            Participant::Replica(replica) => self.membership[replica].is_up(),
            Participant::Coordinator => self.can_coordinate(coordinator),
        }
    }

    /// Returns whether `location` can coordinate requests. The location must be up. Unless clients
    /// act as coordinators, a location that hosts replicas also needs at least one live replica.
    fn can_coordinate(&self, location: LocationIx) -> bool {
        if self.membership.is_location_down(location) {
            return false;
        }

        if self.spec.policy.clients_coordinate() {
            return true;
        }

        let mut has_replicas = false;
        for replica in self.placement.replicas() {
            if self.placement.at[replica] == location {
                if self.membership[replica].is_up() {
                    return true;
                }
                has_replicas = true;
            }
        }
        !has_replicas
    }

    /// Returns whether `node` processes an incoming message, as opposed to dropping it.
    pub(crate) fn responds_to(
        &self,
        node: Participant,
        message: Message,
        coordinator: LocationIx,
        now: Time,
    ) -> bool {
        match message {
            // These timers keep firing on a down node, although the node can't send anything.
            Message::Timer(Timer::Contact | Timer::HandOff(_) | Timer::AckTimeout) => true,
            Message::ReadIndex if self.lease_expired_at(node, now) => false,
            Message::CaughtUp => {
                self.is_up(node, coordinator) && self.is_up(Participant::Coordinator, coordinator)
            }
            _ => self.is_up(node, coordinator),
        }
    }

    /// Refreshes each location's view of replica availability and reorders its preference list to
    /// favor available replicas.
    pub(crate) fn prefer_reachable_replicas(&mut self, context: &Context) {
        let now = context.now();
        let membership = &self.membership;
        let placement = self.placement.to_mut();
        let locations = placement.nearest.len();
        let all_up = vec![Time::NEVER; placement.at.len()];
        placement.down_since.resize(locations, all_up);

        for location in (0..locations).map(LocationIx::from_position) {
            for replica in placement.replicas() {
                let is_unavailable = membership.is_known_down(location, replica)
                    || membership[replica].is_catching_up();
                let since = &mut placement.down_since[location][replica];
                *since = if is_unavailable {
                    now.min(*since)
                } else {
                    Time::NEVER
                };
            }

            placement.avoid(location, &self.spec.placement, |replica| {
                let rejects_requests =
                    membership[replica].is_catching_up() && !self.spec.catch_up.serves;
                rejects_requests || membership.is_known_down(location, replica)
            });
        }

        if let Some(outdated) = self.outdated_placement.take()
            && let Some(old_leader) = self.spec.policy.leader(&outdated)
            && self.has_failed_undetected(context, old_leader)
        {
            let mut current = Placement::clone(&self.placement);
            current.leader = outdated.leader;
            current.believed_leaders = outdated.believed_leaders;
            self.outdated_placement = Some(Box::new(current));
        }
    }

    /// Returns whether `replica` is down without being detected, or is partitioned from a peer that
    /// hasn't noticed yet.
    fn has_failed_undetected(&self, context: &Context, replica: ReplicaIx) -> bool {
        let at = self.placement.at[replica];
        if !self.membership[replica].is_up() {
            return !self.membership.is_known_down(at, replica);
        }

        self.placement.replicas().any(|other| {
            !self.reaches(context, other, replica)
                && !self
                    .membership
                    .is_known_down(self.placement.at[other], replica)
        })
    }

    /// Returns whether a read is already known to fail: too few replicas are available, the
    /// coordinator is down or unreachable, or the leader's lease has expired.
    pub(crate) fn is_known_unavailable(&self, context: &Context, request: Request) -> bool {
        let Some(faults) = &context.faults else {
            return false;
        };
        if !self.spec.has_faults {
            return false;
        }
        let route = self.route(ReplicaOpKind::Read, request);
        let coordinator = route.coordinator();

        let mut available = 0;
        let quorum = route.for_each_queried(|replica| {
            available += u16::from(!self.membership.is_known_down(coordinator, replica));
        });
        available < quorum
            || faults.is_known_unavailable(request.from, coordinator)
            || self.lease_expired(&route.replica_op(), context.now())
    }

    /// Returns whether a leader change would abort the request.
    pub(crate) fn needs_stable_leader(&self, request: &ReplicaOp) -> bool {
        request.kind == ReplicaOpKind::Write || self.spec.policy.reads_consult_leader()
    }

    /// Returns whether a new request must wait for a leadership handoff to finish.
    #[inline]
    pub(crate) fn awaits_handoff(&self, request: &ReplicaOp) -> bool {
        matches!(
            self.membership.leadership.failback,
            Failback::Draining { .. }
        ) && self.needs_stable_leader(request)
    }

    /// Returns whether `location` hosts the replica that it considers the leader.
    pub(crate) fn hosts_leader(&self, location: LocationIx) -> bool {
        self.leader_for(location)
            .is_some_and(|leader| self.placement.at[leader] == location)
    }

    /// Returns whether the leader that `location` follows has been isolated for so long that it
    /// rejects writes.
    #[inline]
    pub(crate) fn is_fenced(&self, location: LocationIx, now: Time) -> bool {
        if let Some(after) = self.spec.policy.fence_after()
            && let Some(leader) = self.leader_for(location)
            && let Some(since) = self.membership[leader].cut_off_since()
        {
            return now >= since + after;
        }

        // A leader that doesn't need a majority to commit still steps down once it has been cut off
        // from the majority for an election timeout.
        self.membership
            .leadership
            .without_majority_since()
            .is_some_and(|since| {
                self.spec
                    .policy
                    .election()
                    .is_some_and(|rules| rules.can_lose_writes() && now >= since + rules.timeout)
            })
    }

    /// Returns whether `node` ignores a message for a write that started in `term`. That happens if
    /// the node is in a different term, or if a disk loss wiped state that it needs to handle the
    /// message.
    #[inline]
    pub(crate) fn ignores_write_message(
        &self,
        node: Participant,
        message: Message,
        write: &ReplicaOp,
        term: Term,
    ) -> bool {
        if !self.spec.has_faults || write.kind != ReplicaOpKind::Write {
            return false;
        }

        let location = match node {
            Participant::Coordinator => write.coordinator,
            Participant::Replica(replica) => self.placement.at[replica],
        };
        let needs_record = match message {
            // This one timer drives gossip and anti-entropy for all replicas.
            Message::Timer(Timer::Contact) => false,
            Message::Timer(Timer::HandOff(_)) => true,
            _ => node == Participant::Coordinator,
        };
        self.terms.at(location) != term
            || (needs_record
                && self
                    .membership
                    .has_lost_disk_since(location, write.started_at))
    }

    /// Returns whether `replica_op` is a read at a leader whose lease has expired. Without a lease,
    /// the leader can't serve reads locally.
    pub(crate) fn lease_expired(&self, replica_op: &ReplicaOp, now: Time) -> bool {
        replica_op.kind == ReplicaOpKind::Read
            && self.leader_lease_expired(now)
            && self.hosts_leader(replica_op.coordinator)
    }

    /// Returns whether `node` is the leader and its lease has expired, so it can no longer trust
    /// its commit index.
    pub(crate) fn lease_expired_at(&self, node: Participant, now: Time) -> bool {
        self.leader().map(Participant::Replica) == Some(node) && self.leader_lease_expired(now)
    }

    /// Returns whether the leader has gone a full lease period without reaching a majority.
    pub(crate) fn leader_lease_expired(&self, now: Time) -> bool {
        self.lease_expiry().is_some_and(|expiry| now >= expiry)
    }

    /// Returns when the leader's lease expires, or `None` if the leader has no lease or can still
    /// renew it.
    #[inline]
    fn lease_expiry(&self) -> Option<Time> {
        let since = self.membership.leadership.without_majority_since()?;
        let lease = self.spec.policy.election()?.lease?;
        Some(since + lease)
    }
}
