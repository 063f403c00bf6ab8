//! Reads that wait at a member of a consensus group until they can share the next confirmation of
//! the leadership.

use edgelag_base::NamespaceIx;

use crate::World;
use crate::event::ExchangeId;
use crate::group::confirmations::{EntryPoint, WaitingReads};

impl World<'_> {
    /// Whether a request that has reached `entry` must wait there until the confirmation in
    /// progress ends.
    pub(super) fn awaits_confirmation(&mut self, id: ExchangeId, entry: EntryPoint) -> bool {
        let running = &mut self.exchanges[id];
        let state = &mut self.namespaces[running.namespace];
        if state.confirming_entry(running.exchange.kind, running.from) != Some(entry) {
            return false;
        }

        let waits = state.confirmations.join(entry, id, self.context.now());
        if waits {
            running.pending += 1;
        }
        waits
    }

    /// Ends the confirmation that a read has requested, when its answer leaves the confirming
    /// member or has timed out. The reads that have waited share the next one: each is simulated as
    /// an exchange of its own, but the answer to the first ends the confirmation.
    #[inline]
    pub(super) fn end_confirmation(&mut self, id: ExchangeId) {
        let namespace = self.exchanges[id].namespace;
        if !self.namespaces[namespace].shares_confirmations() {
            return;
        }

        // Two, if the member of the requester has become the leader since.
        while let Some(waiting) = self.namespaces[namespace].confirmations.end(id) {
            self.begin_next_confirmation(namespace, waiting);
        }
    }

    /// Lets the reads that have waited for a confirmation move on, except those that have timed
    /// out. The first one requests the next confirmation.
    fn begin_next_confirmation(&mut self, namespace: NamespaceIx, waiting: WaitingReads) {
        let WaitingReads { entry, mut reads } = waiting;
        let timed_out: Vec<ExchangeId> = reads
            .extract_if(.., |id| self.exchanges[*id].is_answered)
            .collect();
        for id in timed_out {
            self.exchanges[id].pending -= 1;
            self.end_exchange(id);
        }

        if let Some(&first) = reads.first() {
            let confirmations = &mut self.namespaces[namespace].confirmations;
            confirmations.begin(entry, first, self.context.now());
        }
        for &id in &reads {
            match entry {
                EntryPoint::Leader => self.coordinate(id),
                EntryPoint::Replica(_) => {
                    self.exchanges[id].pending -= 1;
                    self.send_to_coordinator(id);
                }
            }
        }

        self.namespaces[namespace].confirmations.recycle(reads);
    }
}
