//! Reads that wait at a member of a consensus group until they can share the next confirmation of
//! the leadership.

use super::ReplicaHandler;
use crate::group::confirmations::{EntryPoint, WaitingReads};
use crate::hold::{Hold, ReplicaOpId};

impl ReplicaHandler<'_, '_> {
    /// Whether a request that has reached `entry` must wait there until the confirmation in
    /// progress ends.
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

    /// Ends the confirmation that a read has requested, when its response leaves the confirming
    /// member or has timed out. The reads that have waited share the next one: each is simulated as
    /// an exchange of its own, but the response to the first ends the confirmation.
    #[inline]
    pub(super) fn end_confirmation(&mut self, id: ReplicaOpId) {
        if !self.group.shares_confirmations() {
            return;
        }

        // Two, if the member of the requester has become the leader since.
        while let Some(waiting) = self.group.confirmations.complete(id) {
            self.start_next_confirmation(waiting);
        }
    }

    /// Lets the reads that have waited for a confirmation move on, except those that have timed
    /// out. The first one requests the next confirmation.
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
