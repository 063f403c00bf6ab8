//! Exchanges that wait until a replica has caught up, and what faults do to the log.

use edgelag_base::{KeyId, NamespaceIx, ReplicaIx, Span, Time, Version};
use edgelag_model::replication::{
    Applied, Coupling, ExchangeKind, LogTarget, Message, Participant,
};

use crate::context::Context;
use crate::event::{Event, ExchangeId};
use crate::group::NamespaceState;
use crate::group::version_waiters::Waiter;
use crate::{World, priority};

/// What a replica must have before an exchange continues. It is fixed when the wait begins.
#[derive(Clone, Copy, Debug)]
pub(super) enum Awaited {
    Log(LogTarget),
    /// This version of the exchange's key or a newer one.
    Version(Version),
    /// The same, or the end of the replica's term, with which the version is lost.
    VersionOfTerm(Version),
}

impl World<'_> {
    /// Delivers [`Message::CaughtUp`] to a replica as soon as it has what an exchange awaits.
    pub(super) fn wait_at(&mut self, id: ExchangeId, replica: ReplicaIx, awaited: Awaited) {
        let running = &mut self.exchanges[id];
        running.pending += 1;

        let key = running.exchange.key;
        let state = &mut self.namespaces[running.namespace];
        if state.has_awaited(replica, key, awaited, self.context.now()) {
            self.wake(id, replica);
            return;
        }

        running.waiting_since = running.waiting_since.min(self.context.now());
        match awaited {
            Awaited::Log(target) => state.log_waiters.insert(replica, target, id),
            Awaited::Version(version) | Awaited::VersionOfTerm(version) => {
                let ends_with_term = matches!(awaited, Awaited::VersionOfTerm(_));
                let waiter = Waiter {
                    replica,
                    version,
                    read: id,
                    term: ends_with_term.then(|| state.term_of(replica)),
                };
                state.version_waiters.insert(key, waiter);
            }
        }
    }

    /// Wakes the exchanges that have waited for a write which a replica has now applied.
    #[inline]
    pub(super) fn wake_after(&mut self, namespace: NamespaceIx, applied: &Applied) {
        self.wake_log_waiters(namespace, applied.replica);

        let state = &mut self.namespaces[namespace];
        for read in state.version_waiters.take_ready(applied, &state.replicas) {
            self.wake(read, applied.replica);
        }
    }

    /// Tells the log, if there is one, who leads and who hears from the leader. Either can end
    /// waits. Call it whenever a fault or its consequences have changed the replicas.
    pub(crate) fn update_log(&mut self, namespace: NamespaceIx) {
        self.release_version_waiters(namespace);

        let state = &mut self.namespaces[namespace];
        if state.replicas.log().is_none() {
            return;
        }
        let Some(leader) = state.leader() else {
            return;
        };

        // What a leader without a disk lacks is decided only when it has been rebuilt or replaced.
        if state.membership[leader].is_up() {
            state.replicas.continue_log_at(leader);
        }

        let now = self.context.now();
        for replica in state.placement.replicas() {
            let state = &mut self.namespaces[namespace];
            let followed = state.leader_for(state.placement.at[replica]);
            let has_contact = state.hears_from(&self.context, followed.unwrap_or(leader), replica);
            state.replicas.set_contact(replica, has_contact, now);
            self.release_writes(namespace, replica);
            self.wake_log_waiters(namespace, replica);
        }
    }

    /// Wakes the reads that wait for a version which will never come.
    fn release_version_waiters(&mut self, namespace: NamespaceIx) {
        let state = &mut self.namespaces[namespace];
        let mut waiters = std::mem::take(&mut state.version_waiters);
        let outlived = waiters.take_outlived(|key, waiter| match waiter.term {
            Some(term) => term != state.term_of(waiter.replica),
            None => state.is_lost_for(waiter.replica, key, waiter.version),
        });
        state.version_waiters = waiters;

        for waiter in outlived {
            self.wake(waiter.read, waiter.replica);
        }
    }

    /// Wakes the throttled writes that wait for a replica on which their primary no longer counts.
    fn release_writes(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let state = &mut self.namespaces[namespace];
        if state.spec.policy.coupling() != Some(Coupling::Waits) {
            return;
        }

        let released = state.log_waiters.take_if(replica, |&id| {
            let exchange = &self.exchanges[id].exchange;
            exchange.kind == ExchangeKind::Write
                && !state.placement.counts_on(exchange.coordinator, replica)
        });
        for id in released {
            // The awaited replica would not respond.
            let coordinator = self.exchanges[id].exchange.coordinator;
            let primary = self.namespaces[namespace].leader_for(coordinator);
            self.wake(id, primary.unwrap_or(replica));
        }
    }

    #[inline]
    fn wake_log_waiters(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let state = &mut self.namespaces[namespace];
        let Some(log) = state.replicas.log() else {
            return;
        };

        for exchange in state.log_waiters.take_ready(replica, log) {
            self.wake(exchange, replica);
        }
        self.notify_observers(|observers, world| observers.log_followed(world, namespace, replica));
    }

    /// Notifies a replica that it has what an exchange awaits. The wait already counts as pending.
    fn wake(&mut self, id: ExchangeId, replica: ReplicaIx) {
        let priority = priority::of(self.exchanges[id].exchange.kind);
        let event = Event::MessageAtMember(id, Participant::Replica(replica), Message::CaughtUp);
        self.context.after(Span::ZERO, priority, event);
    }
}

impl NamespaceState<'_> {
    /// Whether a replica has what an exchange of `key` awaits.
    pub(super) fn has_awaited(
        &self,
        replica: ReplicaIx,
        key: KeyId,
        awaited: Awaited,
        now: Time,
    ) -> bool {
        let replicas = &self.replicas;
        match awaited {
            Awaited::Log(target) => replicas
                .log()
                .is_none_or(|log| log.has_reached(replica, target)),
            Awaited::Version(version) | Awaited::VersionOfTerm(version) => {
                replicas.covers(replicas.version_at(replica, key, now), version)
                    || self.is_lost_for(replica, key, version)
            }
        }
    }

    /// Whether a version was lost with a leader, so that a replica will never get it. One that
    /// still follows the replaced leader can.
    fn is_lost_for(&self, replica: ReplicaIx, key: KeyId, version: Version) -> bool {
        self.lost_writes.contains(key, version)
            && self.leader().is_some()
            && self.term_of(replica) == self.terms.current()
    }

    /// Whether heartbeats of the leader reach a replica. Those of a leader without a majority prove
    /// nothing, not even to itself.
    fn hears_from(&self, context: &Context, leader: ReplicaIx, replica: ReplicaIx) -> bool {
        let membership = &self.membership;
        let are_up = membership[leader].is_up() && membership[replica].is_up();
        if !are_up || membership.leadership.without_majority_since().is_some() {
            return false;
        }
        let Some(faults) = &context.faults else {
            return true;
        };

        let from = self.placement.at[leader];
        let to = self.placement.at[replica];
        let is_silent = self.keeps_connections()
            && faults.remaining_silence(from, to, context.now()) > Span::ZERO;
        replica == leader || !(faults.is_partitioned(from, to) || is_silent)
    }
}
