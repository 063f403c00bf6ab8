//! How often an operation counts. In a sampled trial it stands for several operations, or for none.
//!
//! An operation has one weight from its first attempt to its end. What belongs to no operation, such
//! as a fetch, a commit or an eviction, has the weight of its key at the time at which it is counted.

use edgelag_base::Time;

use crate::World;
use crate::event::{RequestId, Requester};
use crate::requests::{Operation, Request};

impl World<'_> {
    /// How many operations an operation stands for. Its request must still have its record.
    #[inline]
    pub(crate) fn weight_of(&self, operation: &Operation) -> u64 {
        // Most trials have no weights, and the record is rarely in the processor's cache.
        let trial = self.context.trial;
        if trial.sample.is_none() && trial.weight_without_sample == 1 {
            return 1;
        }

        let began = self.clients.requests.latency_start(operation);
        trial.weight(operation.namespace, operation.key, began)
            * self.thinning(operation.request_id)
    }

    /// The weight of the request that a requester sends to the replicas. That of a fetch or a change
    /// depends on the time `at` which it is counted.
    #[inline]
    pub(crate) fn weight_of_requester(&self, requester: Requester, at: Time) -> u64 {
        let (namespace, key) = match requester {
            Requester::Operation(op) => return self.weight_of(&self.clients.ops[op]),
            Requester::Fetch(id) => {
                let fetch = &self.tiers.fetches[id];
                (fetch.namespace, fetch.key)
            }
            Requester::Change(change) => {
                let request = self.changes.waiting[change].request;
                (request.namespace, request.key)
            }
        };
        self.context.trial.weight(namespace, key, at)
    }

    /// What an operation asks of the replicas, with the number of reads that it stands for.
    #[inline]
    pub(crate) fn request_of_client(&self, operation: &Operation) -> Request {
        operation
            .request()
            .thinned(self.thinning(operation.request_id))
    }

    /// How many reads of its own key a request stands for.
    #[inline]
    pub(crate) fn thinning(&self, request_id: Option<RequestId>) -> u64 {
        request_id.map_or(1, |id| self.clients.requests[id].thinning)
    }
}
