//! The answers of the replicas to reads, and what waits for them: operations of clients and fetches
//! of caches.

use edgelag_base::LocationIx;
use edgelag_model::cache::Snapshot;

use crate::World;
use crate::event::Requester;
use crate::requests::Request;

impl World<'_> {
    /// What a requester asks of the replicas.
    pub(crate) fn request_of(&self, requester: Requester) -> Request {
        match requester {
            Requester::Fetch(id) => {
                let fetch = &self.tiers.fetches[id];
                let from = self.context.location_of_cache(fetch);
                Request::new(fetch.namespace, from, fetch.key, fetch.rng_stream)
            }
            Requester::Operation(op) => self.request_of_client(&self.clients.ops[op]),
            Requester::Change(change) => self.changes.waiting[change].request,
        }
    }

    /// The location whose read the replicas answer; `None` during the warm-up.
    pub(crate) fn measured_reader(&self, requester: Requester) -> Option<LocationIx> {
        match requester {
            Requester::Operation(op) => {
                let operation = &self.clients.ops[op];
                operation.client.measured.then_some(operation.location)
            }
            Requester::Fetch(fetch) => self.tiers.fetches[fetch].measured_at(),
            Requester::Change(_) => None,
        }
    }

    /// Counts the response of the replicas to a read, and stores it in the state of the requester.
    pub(crate) fn set_answer(&mut self, requester: Requester, snapshot: Snapshot) {
        if let Some(location) = self.measured_reader(requester) {
            let Request { namespace, key, .. } = self.request_of(requester);
            let weight = self.weight_of_requester(requester, self.context.now());
            self.namespaces[namespace].count_origin_answer(location, key, snapshot, weight);
        }

        match requester {
            Requester::Operation(op) => self.clients.ops[op].snapshot = snapshot,
            Requester::Fetch(fetch) => self.tiers.fetches[fetch].snapshot = snapshot,
            Requester::Change(_) => {}
        }
    }

    /// Continues the requester after the response of the replicas has arrived.
    pub(crate) fn return_answer(&mut self, requester: Requester) {
        match requester {
            Requester::Fetch(fetch) => self.fill(fetch),
            Requester::Change(_) => {}
            Requester::Operation(op) => {
                let operation = self.clients.take(op);
                self.answer(operation, operation.snapshot);
            }
        }
    }
}
