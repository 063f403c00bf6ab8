//! Replay: a follower with a `replay_lag` applies the writes that it has received later, in order.

use edgelag_base::{NamespaceIx, ReplicaIx};
use edgelag_model::replication::{Applied, Message, Participant, Timer};

use crate::event::{Event, ExchangeId};
use crate::group::unapplied_writes::ReceivedWrite;
use crate::trace::StepKind;
use crate::{World, priority};

impl World<'_> {
    /// Lets the replay lag of a write begin, although the follower may not apply it yet.
    pub(super) fn begin_replay(&mut self, id: ExchangeId, replica: ReplicaIx) {
        let write = self.write_at(id, replica);
        let namespace = self.exchanges[id].namespace;
        self.note_received(namespace, write);

        let state = &mut self.namespaces[namespace];
        let ends = self.context.now() + state.replay_lag(&self.context, replica);
        state.unapplied.begin(write, ends);
    }

    /// Delivers [`Timer::Replayed`] to a follower when the write of an exchange has its turn.
    pub(super) fn await_replay(&mut self, id: ExchangeId, replica: ReplicaIx) {
        self.exchanges[id].pending += 1;
        let write = self.write_at(id, replica);
        self.queue_for_replay(self.exchanges[id].namespace, write, Some(id));
    }

    fn write_at(&self, id: ExchangeId, replica: ReplicaIx) -> ReceivedWrite {
        let exchange = &self.exchanges[id].exchange;
        ReceivedWrite {
            replica,
            key: exchange.key,
            version: exchange.version,
        }
    }

    fn note_received(&mut self, namespace: NamespaceIx, write: ReceivedWrite) {
        self.context
            .note(namespace, write.key, || StepKind::Received {
                replica: write.replica,
                version: write.version,
            });
    }

    /// Queues a write at its follower. Without an `exchange`, the follower applies it by itself.
    pub(crate) fn queue_for_replay(
        &mut self,
        namespace: NamespaceIx,
        write: ReceivedWrite,
        exchange: Option<ExchangeId>,
    ) {
        self.note_received(namespace, write);

        let now = self.context.now();
        let state = &mut self.namespaces[namespace];
        let replayed = match state.unapplied.take_begun(write) {
            Some(ends) => ends.max(now),
            None => now + state.replay_lag(&self.context, write.replica),
        };

        let due = state.unapplied.push(write, exchange, replayed);
        let event = Event::ReplayDue(namespace, write.replica);
        self.context.at(due, priority::WRITE, event);
    }

    /// Lets a follower apply the writes that are due. One that is down does so when it returns.
    pub(crate) fn replay_due_writes(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        if !self.namespaces[namespace].membership[replica].is_up() {
            return;
        }

        let now = self.context.now();
        while let Some(due) = self.namespaces[namespace].unapplied.pop_due(replica, now) {
            // The exchange of an earlier term no longer takes part in the protocol, but its write
            // is in the log.
            let term = self.namespaces[namespace].term_of(replica);
            if let Some(id) = due.exchange
                && due.write.is_some()
                && self.exchanges[id].term == term
            {
                let replayed = Message::Timer(Timer::Replayed);
                self.deliver(id, Participant::Replica(replica), replayed);
                continue;
            }

            if let Some(write) = due.write {
                self.apply_received(namespace, write);
            }
            if let Some(id) = due.exchange {
                self.exchanges[id].pending -= 1;
                self.end_exchange(id);
            }
        }
    }

    /// Lets a replica apply a write now, outside of any exchange.
    pub(crate) fn apply_received(&mut self, namespace: NamespaceIx, write: ReceivedWrite) {
        let ReceivedWrite {
            replica,
            key,
            version,
        } = write;
        let at = self.context.now();
        let replicas = &mut self.namespaces[namespace].replicas;
        let applied = Applied {
            key,
            replica,
            held: replicas.store(replica, key, version, at),
            at,
        };
        self.applied(namespace, applied);
    }
}
