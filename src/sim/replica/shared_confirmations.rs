//! Batches leadership confirmations for consensus reads. Reads that reach a replica while it has a
//! confirmation in flight queue up and share the next confirmation.

use super::ReplicaHandler;
use crate::event::hold::{Hold, ReplicaOpId};
use crate::group::confirmations::{EntryPoint, WaitingReads};

impl ReplicaHandler<'_, '_> {
    /// Queues a read at `entry` if it must wait for an in-flight confirmation to end. Returns
    /// `true` if the read was queued.
    pub(super) fn defer_for_confirmation(&mut self, id: ReplicaOpId, entry: EntryPoint) -> bool {
        let running = &mut self.replica_ops[id];
        if running.is_probe
            || self
                .group
                .confirmation_entry_point(running.replica_op.kind, running.from)
                != Some(entry)
        {
            return false;
        }

        self.group
            .confirmations
            .join(entry, id, &mut running.holds, self.context.now())
    }

    /// Ends the leadership confirmation that read `id` requested. Call this when the confirming
    /// replica sends the read's response, or when the read times out.
    ///
    /// The queued reads form the next batch. Each runs as a separate replica op, but the first
    /// read's response ends the confirmation for the whole batch.
    #[inline]
    pub(super) fn end_confirmation(&mut self, id: ReplicaOpId) {
        if !self.group.shares_confirmations() {
            return;
        }

        // A read can own two confirmations if the follower it arrived at has since become the
        // leader.
        while let Some(waiting) = self.group.confirmations.complete(id) {
            self.start_next_confirmation(waiting);
        }
    }

    /// Drops timed-out reads from the batch and resumes the rest. The first remaining read requests
    /// the next confirmation.
    fn start_next_confirmation(&mut self, waiting: WaitingReads) {
        let WaitingReads { entry, mut reads } = waiting;
        let timed_out: Vec<Hold> = reads
            .extract_if(.., |hold| self.replica_ops[hold.id()].has_result)
            .collect();
        for hold in timed_out {
            self.release(hold);
        }

        if let Some(first) = reads.first() {
            let confirmations = &mut self.group.confirmations;
            confirmations.start(entry, first.id(), self.context.now());
        }
        for hold in reads.drain(..) {
            match entry {
                EntryPoint::Leader => self.resume(hold, Self::coordinate),
                EntryPoint::Replica(_) => self.resume(hold, Self::send_to_coordinator),
            }
        }

        self.group.confirmations.recycle(reads);
    }
}
