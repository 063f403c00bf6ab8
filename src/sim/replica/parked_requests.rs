//! Requests whose coordinator is down.

use edgelag_base::{Failure, LocationIx, NamespaceIx};
use edgelag_model::replication::Participant;

use crate::World;
use crate::event::{ExchangeId, Requester};

impl World<'_> {
    /// Parks a request whose coordinator is down, or is a leader whose lease has expired. Returns
    /// whether it did.
    #[inline]
    pub(super) fn park_if_unavailable(&mut self, id: ExchangeId) -> bool {
        let running = &mut self.exchanges[id];
        let state = &mut self.namespaces[running.namespace];
        if state.is_up(Participant::Coordinator, running.exchange.coordinator)
            && !state.lease_expired(&running.exchange, self.context.now())
        {
            return false;
        }

        running.pending += 1;
        state.membership.park(id);
        true
    }

    /// Sends all parked requests to their current coordinators.
    pub(crate) fn resend_parked(&mut self, namespace: NamespaceIx) {
        // Some arrive at once, and must find the log at its present leader.
        self.update_log(namespace);
        self.notify_observers(|observers, world| observers.coordinators_change(world, namespace));

        for id in self.namespaces[namespace].membership.take_parked() {
            self.exchanges[id].pending -= 1;
            if self.exchanges[id].is_answered {
                self.end_exchange(id);
            } else {
                self.send_to_coordinator(id);
            }
        }
    }

    /// Fails all operations that wait at a site for a response of the replicas.
    pub(crate) fn fail_waiting(&mut self, namespace: NamespaceIx, site: LocationIx) {
        let mut waiting = Vec::new();
        for (id, running) in self.exchanges.running.iter() {
            let is_at_site = running.namespace == namespace && running.from == site;
            let is_operation = matches!(running.requester, Requester::Operation(_));
            if is_at_site && is_operation && !running.is_answered {
                waiting.push(id);
            }
        }

        // Ids depend on the execution. The order decides which operations may still retry within
        // their budget.
        waiting.sort_by_key(|&id| self.exchanges[id].rng_stream.bits());
        for id in waiting {
            self.fail_request(id, Failure::Unavailable);
        }
    }
}
