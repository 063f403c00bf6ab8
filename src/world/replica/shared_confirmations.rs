//! Reads that wait at a member of a consensus group until they can share the next confirmation of
//! the leadership.

use crate::World;
use crate::event::ExchangeId;
use crate::namespace::confirmations::EntryPoint;
use edgelag_core::model::replication::Coupling;

impl World<'_> {
    /// Whether a request that has reached `entry` must wait there until the confirmation in
    /// progress ends.
    pub(crate) fn awaits_confirmation(&mut self, id: ExchangeId, entry: EntryPoint) -> bool {
        let now = self.context.now();
        let running = &mut self.exchanges[id];
        let state = &mut self.namespaces[running.namespace];
        let waits = state.confirming_entry(running.exchange.kind, running.from) == Some(entry)
            && state.confirmations.join(entry, id, now);
        running.pending += u32::from(waits);
        waits
    }

    /// Ends the confirmation that a read has requested, when its answer leaves the confirming
    /// member or has timed out. The reads that have waited share the next one: each is simulated as
    /// an exchange of its own, but the answer to the first ends the confirmation.
    #[inline]
    pub(crate) fn end_confirmation(&mut self, id: ExchangeId) {
        let spec = self.namespaces[self.exchanges[id].namespace.index()].spec;
        // Two, if the member of the requester has become the leader since.
        while spec.capabilities.coupled == Some(Coupling::SharedConfirmations)
            && self.end_one_confirmation(id)
        {}
    }

    /// Returns whether the read had requested a confirmation.
    fn end_one_confirmation(&mut self, id: ExchangeId) -> bool {
        let now = self.context.now();
        let running = &self.exchanges[id];
        let namespace = running.namespace.index();
        let state = &mut self.namespaces[namespace];
        let Some((entry, mut waiting)) = state.confirmations.end(id) else {
            return false;
        };
        let timed_out: Vec<_> = waiting
            .extract_if(.., |id| self.exchanges[*id].is_answered)
            .collect();
        if let Some(&first) = waiting.first() {
            state.confirmations.begin(entry, first, now);
        }
        for id in timed_out {
            self.exchanges[id].pending -= 1;
            self.end_exchange(id);
        }
        for id in waiting.drain(..) {
            match entry {
                EntryPoint::Leader => self.coordinate(id),
                EntryPoint::Replica(_) => {
                    self.exchanges[id].pending -= 1;
                    self.send_to_coordinator(id);
                }
            }
        }
        self.namespaces[namespace].confirmations.spare.push(waiting);
        true
    }
}
