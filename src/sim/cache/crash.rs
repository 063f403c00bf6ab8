//! The caches of a site that goes down: they restart empty, and their fetches are abandoned.

use edgelag_base::{Failure, LocationIx, NamespaceIx};
use edgelag_model::cache::{Snapshot, Tier};

use crate::event::{Event, FetchId, NO_WAITER, OpId};
use crate::requests::{Fetch, Operation};
use crate::trace::StepKind;
use crate::{World, priority};

impl World<'_> {
    /// A site goes down: empties its caches, abandons their fetches, and fails the operations that
    /// wait there. `caches_only`: its replicas stay up, and so do the clients of namespaces without
    /// edge caches, with their local caches.
    pub(crate) fn crash_caches(&mut self, site: LocationIx, caches_only: bool) {
        for namespace in self.all_namespaces() {
            let spec = self.namespaces[namespace].spec;
            let is_closed = !caches_only || spec.edge.is_some();
            if !is_closed && spec.upper.is_none() {
                continue;
            }

            let tiers: &[Tier] = if is_closed {
                &Tier::ALL
            } else {
                &[Tier::Upper]
            };
            self.abandon_fetches(namespace, site, tiers);
            if is_closed {
                self.fail_waiting(namespace, site);
                self.context
                    .note_for_all_keys(namespace, StepKind::Emptied { at: site });
            }

            for &tier in tiers {
                self.namespaces[namespace].clear_caches_at(tier, site);
                if let Some(bounded_caches) = &mut self.tiers.bounded_caches {
                    bounded_caches.clear_at(namespace, tier, site);
                }
            }
            self.notify_observers(|observers, world| {
                observers.site_goes_down(world, namespace, site, tiers);
            });
        }
    }

    /// Abandons the fetches of some tiers of caches at a site. Operations that wait for them there
    /// fail at once; caches that wait for them time out.
    fn abandon_fetches(&mut self, namespace: NamespaceIx, site: LocationIx, tiers: &[Tier]) {
        let fetches = &self.tiers.fetches;
        let mut abandoned = Vec::new();
        for (id, fetch) in fetches.iter() {
            let is_at_site = self.context.location_of_cache(fetch) == site;
            if fetch.namespace == namespace && is_at_site && tiers.contains(&fetch.tier) {
                abandoned.push(id);
            }
        }
        // Ids depend on the execution. The order decides which operations may still retry within
        // their budget.
        abandoned.sort_by_key(|&id| (fetches[id].tier as u8, fetches[id].rng_stream.bits()));

        for id in abandoned {
            let fetch = self.tiers.fetches[id];
            self.tiers.fetches[id].is_forgotten = true;
            self.tiers.fetches[id].waiting = NO_WAITER;

            self.fail_linked(&fetch, fetch.waiting);
            for waiting in self.tiers.take_queue(id) {
                self.fail_linked(&fetch, waiting);
            }
        }
    }

    /// Fails the requests of a linked list that waited for a fetch.
    fn fail_linked(&mut self, fetch: &Fetch, mut waiting: u32) {
        while waiting != NO_WAITER {
            if self.serves_clients(fetch) {
                let operation = self.clients.take(OpId(waiting));
                waiting = operation.next;
                self.refuse(operation);
            } else {
                let front = FetchId::from(waiting as usize);
                waiting = self.tiers.fetches[front].next;
                self.time_out_fetch(front);
            }
        }
    }

    /// Answers an operation with the failure [`Failure::Unavailable`].
    pub(crate) fn refuse(&mut self, operation: Operation) {
        let now = self.context.now();
        self.answer(operation, Snapshot::failed(Failure::Unavailable, now));
    }

    /// Schedules the timeout of a fetch that the next tier will not answer.
    pub(crate) fn time_out_fetch(&mut self, id: FetchId) {
        let fetch = &self.tiers.fetches[id];
        // Until an answer arrives, the fetch holds a failure with the time at which it was sent.
        let sent_at = fetch.snapshot.read_at;
        let timeout = self.namespaces[fetch.namespace].spec.timeout;
        let at = (sent_at + timeout.unwrap_or_default()).max(self.context.now());
        self.context
            .at(at, priority::READ_ANSWER, Event::FetchAnswered(id));
    }
}
