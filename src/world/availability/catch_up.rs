//! Catch-up: replicas that were down or unreachable request the writes that they have missed.

use crate::context::Context;
use crate::event::{Event, ExchangeId, MembershipChange};
use crate::namespace::NamespaceState;
use crate::replica::exchange::RunningExchange;
use crate::{World, priority};
use edgelag_core::base::{KeyId, NamespaceIx, ReplicaIx, Span, Version};
use edgelag_core::model::replication::{Applied, Exchange, ExchangeKind, Message, Participant};

/// Time between two requests for missed writes, while older writes are still on their way.
const REPEAT_AFTER: Span = Span::from_nanos(1_000_000_000);

/// Round trips to open a connection for a log, before missed writes can be requested over it. After
/// a restart, replicas of Redis 7.0 and PostgreSQL 15 were measured to catch up after five round
/// trips in all (tools/validation).
const ROUND_TRIPS_TO_CONNECT: u64 = 4;

impl NamespaceState<'_> {
    /// Starts the catch-up of a replica that is up again, if the policy resends missed writes.
    /// Without a leader, all other replicas request missed writes too: this one may be the only one
    /// that has some of them.
    pub(crate) fn start_catching_up(&mut self, context: &mut Context, replica: ReplicaIx) {
        let capabilities = self.spec.capabilities;
        let leader = self.leader();
        let Some(membership) = self
            .membership
            .as_mut()
            .filter(|_| capabilities.resends_missed)
        else {
            return;
        };
        if leader != Some(replica) && self.placement.count() > 1 {
            membership.catching_up[replica] = true;
        }
        membership.back_since[replica] = context.now();
        // Only a leader, or any replica without one, can have writes that the others lack.
        let has_others = leader.is_none_or(|leader| leader == replica);
        for other in self
            .placement
            .replicas()
            .filter(|&other| has_others || other == replica)
        {
            self.request_missed(context, other, true);
        }
        self.retry_requests_to(context, replica);
    }

    /// Repeats failed requests for missed writes after `replica` has become available. Does nothing
    /// if another replica is the leader, because only the leader can answer them.
    pub(crate) fn retry_requests_to(&mut self, context: &mut Context, replica: ReplicaIx) {
        let leader = self.leader();
        let Some(membership) = &self.membership else {
            return;
        };
        if leader.is_some_and(|leader| leader != replica) {
            return;
        }
        let failed = |&other: &ReplicaIx| {
            membership.catching_up[other] && membership.open_requests[other] == 0
        };
        let failed: Vec<ReplicaIx> = self.placement.replicas().filter(failed).collect();
        for other in failed {
            self.request_missed(context, other, true);
        }
    }

    /// Lets all replicas request missed writes after a link has recovered, if the policy resends
    /// them.
    pub(crate) fn all_request_missed(&mut self, context: &mut Context) {
        if self.spec.capabilities.resends_missed {
            if let Some(membership) = &mut self.membership {
                membership.back_since.fill(context.now());
            }
            for replica in self.placement.replicas() {
                self.request_missed(context, replica, false);
            }
        }
    }

    /// Sends a request for missed writes to the leader. Without a leader, it goes to the nearest
    /// reachable replica. `after_restart`: the connection between the two must be opened first.
    fn request_missed(&mut self, context: &mut Context, replica: ReplicaIx, after_restart: bool) {
        let source = self.source_for(context, replica);
        if self
            .membership
            .as_ref()
            .is_none_or(|membership| membership.is_down(replica))
        {
            return;
        }
        if let Some(source) = source.filter(|&source| source != replica) {
            let Ok(mut out) = self.connection_delay(context, replica, source) else {
                return;
            };
            if after_restart && self.keeps_connections() {
                let round_trip = self.base_delay(context, replica, source)
                    + self.base_delay(context, source, replica);
                out += Span::from_nanos(ROUND_TRIPS_TO_CONNECT * round_trip.as_nanos());
            }
            let Some(membership) = &mut self.membership else {
                return;
            };
            membership.open_requests[replica] += 1;
            context.after(
                out,
                priority::WRITE,
                Event::Membership(self.index, MembershipChange::RequestsMissed(replica)),
            );
        }
    }

    /// Answers a request for missed writes that has arrived. Without a leader, the response
    /// contains the writes of all replicas that the answering replica can reach.
    pub(crate) fn send_missed(&mut self, context: &mut Context, replica: ReplicaIx) {
        let source = self.source_for(context, replica);
        let missed = match (self.leader(), source) {
            (None, Some(source)) => {
                let sources = self.within_reach(context, source);
                self.missing_from(replica, &sources)
            }
            (leader, _) => self.missing(replica, leader),
        };
        let is_up = |&source: &ReplicaIx| {
            self.membership
                .as_ref()
                .is_some_and(|membership| !membership.is_down(source))
        };
        let number_held = |key| self.replicas.latest_version(replica, key).number();
        let writes = if self.spec.capabilities.orders_writes && self.clocks.is_none() {
            missed
                .iter()
                .map(|&(key, last)| u64::from(last.number() - number_held(key)))
                .sum()
        } else {
            missed.len() as u64
        };
        let transfer = self.spec.catch_up.transfer_time(writes);
        let back = source
            .filter(is_up)
            .map(|source| self.connection_delay(context, source, replica));
        let Some(membership) = &mut self.membership else {
            return;
        };
        let Some(Ok(back)) = back else {
            membership.open_requests[replica] -= 1;
            return;
        };
        membership.missed.push((replica, missed));
        context.after(
            back + transfer,
            priority::WRITE,
            Event::Membership(self.index, MembershipChange::CaughtUp(replica)),
        );
    }

    /// Lets a new write wait if its replica has not caught up and applies writes in order. Returns
    /// whether it waits.
    pub(crate) fn hold_back(&mut self, id: ExchangeId, at: Participant, message: Message) -> bool {
        let (Some(membership), Participant::Replica(replica)) = (&mut self.membership, at) else {
            return false;
        };
        let is_write = matches!(message, Message::Store | Message::Apply);
        let waits =
            is_write && self.spec.capabilities.orders_writes && membership.is_behind(replica);
        if waits {
            membership.held_back.push((replica, id, message));
        }
        waits
    }
}

impl World<'_> {
    /// Delivers the new writes that have waited for a replica which has now caught up, or is down
    /// again.
    pub(crate) fn deliver_held_back(&mut self, namespace: NamespaceIx) {
        let Some(membership) = &mut self.namespaces[namespace].membership else {
            return;
        };
        let held_back = std::mem::take(&mut membership.held_back);
        for (replica, id, message) in held_back {
            if membership.is_behind(replica) {
                membership.held_back.push((replica, id, message));
            } else {
                let priority = priority::of(self.exchanges[id].exchange.kind);
                let event = Event::MessageAtMember(id, Participant::Replica(replica), message);
                self.context.after(Span::ZERO, priority, event);
            }
        }
    }

    /// Lets a replica request missed writes again later, if a write that began before its return is
    /// still on its way to the others. This is possible only if the coordinator of a write does not
    /// store it itself.
    pub(crate) fn repeat_catch_up(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let state = &mut self.namespaces[namespace];
        let Some(membership) = state
            .membership
            .as_mut()
            .filter(|_| !state.spec.policy.coordinator_stores())
        else {
            return;
        };
        let back_since = membership.back_since[replica];
        let is_older = |running: &RunningExchange| {
            let Exchange { kind, begun, .. } = running.exchange;
            running.namespace == namespace && kind == ExchangeKind::Write && begun < back_since
        };
        if self
            .exchanges
            .running
            .iter()
            .any(|(_, running)| is_older(running))
        {
            membership.open_requests[replica] += 1;
            let request = Event::Membership(namespace, MembershipChange::RequestsMissed(replica));
            self.context.after(REPEAT_AFTER, priority::WRITE, request);
        }
    }

    /// Stores missed writes at a replica.
    pub(crate) fn catch_up(
        &mut self,
        namespace: NamespaceIx,
        replica: ReplicaIx,
        missed: &[(KeyId, Version)],
    ) {
        let at = self.context.now();
        for &(key, version) in missed {
            let held = self.namespaces[namespace]
                .replicas
                .store(replica, key, version, at);
            self.applied(
                namespace,
                Applied {
                    key,
                    replica,
                    held,
                    at,
                },
            );
        }
    }
}
