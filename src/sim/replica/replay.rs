//! Replay: a follower with a `replay_lag` applies the writes that it has received later, in order.

use edgelag_base::ReplicaIx;
use edgelag_model::replication::{Applied, Message, Participant, Timer};

use super::ReplicaHandler;
use crate::event::Event;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::{ExchangeId, Hold};
use crate::priority;
use crate::trace::StepKind;

impl ReplicaHandler<'_, '_> {
    /// Lets the replay lag of a write begin, although the follower may not apply it yet.
    pub(super) fn begin_replay(&mut self, id: ExchangeId, replica: ReplicaIx) {
        let write = self.write_at(id, replica);
        self.note_received(write);

        let ends = self.context.now() + self.group.replay_lag(self.context, replica);
        self.group.unapplied.begin(write, ends);
    }

    /// Delivers [`Timer::Replayed`] to a follower when the write of an exchange has its turn.
    pub(super) fn await_replay(&mut self, id: ExchangeId, replica: ReplicaIx) {
        let write = self.write_at(id, replica);
        let hold = self.exchanges.hold(id);
        self.queue_for_replay(write, Some(hold));
    }

    pub(super) fn write_at(&self, id: ExchangeId, replica: ReplicaIx) -> ReceivedWrite {
        let exchange = &self.exchanges[id].exchange;
        ReceivedWrite {
            replica,
            key: exchange.key,
            version: exchange.version,
        }
    }

    fn note_received(&mut self, write: ReceivedWrite) {
        self.context
            .note(self.group.index, write.key, || StepKind::Received {
                replica: write.replica,
                version: write.version,
            });
    }

    /// Queues a write at its follower. Without an `exchange`, the follower applies it by itself.
    pub(crate) fn queue_for_replay(&mut self, write: ReceivedWrite, exchange: Option<Hold>) {
        self.note_received(write);

        let now = self.context.now();
        let replayed = match self.group.unapplied.take_begun(write) {
            Some(ends) => ends.max(now),
            None => now + self.group.replay_lag(self.context, write.replica),
        };

        let due = self.group.unapplied.push(write, exchange, replayed);
        let event = Event::ReplayDue(self.group.index, write.replica);
        self.context.at(due, priority::WRITE, event);
    }

    /// Lets a follower apply the writes that are due. One that is down does so when it returns.
    pub(crate) fn replay_due_writes(&mut self, replica: ReplicaIx) {
        if !self.group.membership[replica].is_up() {
            return;
        }

        let now = self.context.now();
        while let Some(due) = self.group.unapplied.pop_due(replica, now) {
            // The exchange of an earlier term no longer takes part in the protocol, but its write
            // is in the log.
            let term = self.group.term_of(replica);
            if let Some(hold) = &due.exchange
                && due.write.is_some()
                && self.exchanges[hold.id()].term == term
            {
                let replayed = Message::Timer(Timer::Replayed);
                self.deliver(hold.id(), Participant::Replica(replica), replayed);
            } else if let Some(write) = due.write {
                self.apply_received(write);
            }

            if let Some(hold) = due.exchange {
                self.release(hold);
            }
        }
    }

    /// Lets a replica apply a write now, outside of any exchange.
    pub(crate) fn apply_received(&mut self, write: ReceivedWrite) {
        let ReceivedWrite {
            replica,
            key,
            version,
        } = write;
        let at = self.context.now();
        let replicas = &mut self.group.replicas;
        let applied = Applied {
            key,
            replica,
            held: replicas.store(replica, key, version, at),
            at,
        };
        self.applied(applied);
    }
}
