//! Models `replay_lag`: a follower queues the writes it receives and applies them later, in order.

use edgelag_base::ReplicaIx;
use edgelag_model::replication::{AppliedVersion, Message, Participant, Timer};

use super::ReplicaHandler;
use crate::event::Event;
use crate::event::hold::{Hold, ReplicaOpId};
use crate::event::priority;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::trace::StepKind;

impl ReplicaHandler<'_, '_> {
    /// Starts the replay lag timer for a write that a follower has received but can't apply yet.
    pub(super) fn start_replay(&mut self, id: ReplicaOpId, replica: ReplicaIx) {
        let write = self.write_at(id, replica);
        self.trace_received(write);

        let ready_at = self.context.now() + self.group.replay_lag(self.context, replica);
        self.group.unapplied.start_early_replay(write, ready_at);
    }

    /// Queues the replica op's write for replay. The follower receives [`Timer::Replayed`] when the
    /// write is due.
    pub(super) fn await_replay(&mut self, id: ReplicaOpId, replica: ReplicaIx) {
        let write = self.write_at(id, replica);
        let hold = self.replica_ops.hold(id);
        self.queue_for_replay(write, Some(hold));
    }

    pub(super) fn write_at(&self, id: ReplicaOpId, replica: ReplicaIx) -> ReceivedWrite {
        let replica_op = &self.replica_ops[id].replica_op;
        ReceivedWrite {
            replica,
            key: replica_op.key,
            version: replica_op.version,
        }
    }

    fn trace_received(&mut self, write: ReceivedWrite) {
        self.context
            .record_step(self.group.id.namespace, write.key, || StepKind::Received {
                replica: write.replica,
                version: write.version,
            });
    }

    /// Adds a write to its follower's replay queue. If `replica_op` is `None`, the follower will
    /// apply the write without involving the policy.
    pub(crate) fn queue_for_replay(&mut self, write: ReceivedWrite, replica_op: Option<Hold>) {
        self.trace_received(write);

        let now = self.context.now();
        let ready_at = match self.group.unapplied.take_early_replay(write) {
            Some(lag_end) => lag_end.max(now),
            None => now + self.group.replay_lag(self.context, write.replica),
        };

        let due_at = self.group.unapplied.push(write, replica_op, ready_at);
        let event = Event::ReplayDue(self.group.id, write.replica);
        self.context.schedule_at(due_at, priority::WRITE, event);
    }

    /// Applies all due writes in a follower's replay queue. A follower that is down defers them
    /// until it recovers.
    pub(crate) fn replay_due_writes(&mut self, replica: ReplicaIx) {
        if !self.group.membership[replica].is_up() {
            return;
        }

        let now = self.context.now();
        while let Some(entry) = self.group.unapplied.pop_due(replica, now) {
            // A replica op from an earlier term has dropped out of the protocol, but its write is
            // in the log and must still be applied.
            let term = self.group.replica_term(replica);
            if let Some(hold) = &entry.replica_op
                && entry.write.is_some()
                && self.replica_ops[hold.id()].term == term
            {
                let message = Message::Timer(Timer::Replayed);
                self.deliver(hold.id(), Participant::Replica(replica), message);
            } else if let Some(write) = entry.write {
                self.apply_received(write);
            }

            if let Some(hold) = entry.replica_op {
                self.release(hold);
            }
        }
    }

    /// Applies a write to its replica immediately, bypassing the replication policy.
    pub(crate) fn apply_received(&mut self, write: ReceivedWrite) {
        let ReceivedWrite {
            replica,
            key,
            version,
        } = write;
        let at = self.context.now();
        let replicas = &mut self.group.replicas;
        let applied = AppliedVersion {
            key,
            replica,
            held: replicas.store(replica, key, version, at),
            at,
        };
        self.on_applied(applied);
    }
}
