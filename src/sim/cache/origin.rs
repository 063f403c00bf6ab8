//! The requests of caches to the replicas, and expired entries that are served if these fail
//! (stale-if-error).

use edgelag_base::Failure;
use edgelag_model::cache::Snapshot;
use edgelag_model::replication::ExchangeKind;

use crate::World;
use crate::cache::fetch::FetchAnswer;
use crate::event::{FetchId, NO_WAITER, Requester};
use crate::group::blame::ServedEntry;
use crate::oracle::AnswerSource;
use crate::requests::{Fetch, Request};
use crate::trace::{RequestTrace, StepKind};

impl World<'_> {
    /// Sends a fetch to the replicas. If they are known to be unable to answer, and an expired
    /// entry can be served instead, the fetch fails at once.
    pub(crate) fn fetch_from_replicas(&mut self, id: FetchId) {
        let request = self.request_of(Requester::Fetch(id));
        if self.knows_outage(request) && self.has_expired_entry(id) {
            self.tiers.fetches[id].snapshot =
                Snapshot::failed(Failure::TimedOut, self.context.now());
            self.return_answer(Requester::Fetch(id));
            return;
        }
        self.request(Requester::Fetch(id), ExchangeKind::Read, request);
    }

    /// Whether the sender of a read knows that too few replicas can answer it.
    pub(crate) fn knows_outage(&self, request: Request) -> bool {
        let Some(faults) = &self.context.faults else {
            return false;
        };
        let state = &self.namespaces[request.namespace];
        state.knows_outage(request, self.context.now(), |at| {
            faults.is_known_lost(request.from, at)
        })
    }

    /// Whether the cache of a fetch, or a cache that waits for it, has an entry for the case that
    /// the fetch fails.
    fn has_expired_entry(&self, id: FetchId) -> bool {
        let fetch = &self.tiers.fetches[id];
        if self.can_serve_stale(fetch) {
            return true;
        }
        if self.serves_clients(fetch) || fetch.waiting == NO_WAITER {
            return false;
        }
        self.has_expired_entry(FetchId::from(fetch.waiting as usize))
    }

    /// Whether the cache of a fetch has an entry that it may serve if the fetch fails now.
    fn can_serve_stale(&self, fetch: &Fetch) -> bool {
        let state = &self.namespaces[fetch.namespace];
        let Some((cache, rules)) = state.cache(fetch.cache_id()) else {
            return false;
        };
        cache
            .stale_if_error(fetch.key, self.context.now(), rules)
            .is_some()
    }

    /// Answers the requests that wait for a failed fetch with an expired entry.
    #[cold]
    pub(super) fn serve_stale_if_error(
        &mut self,
        id: FetchId,
        mut fetch: Fetch,
        expired: Snapshot,
    ) {
        self.context
            .note(fetch.namespace, fetch.key, || StepKind::StaleIfError {
                trace_id: RequestTrace::of(fetch.rng_stream),
                tier: fetch.tier,
            });

        let source = AnswerSource::StaleIfError;
        fetch.snapshot = if self.serves_clients(&fetch) {
            let entry = ServedEntry {
                cache: fetch.cache_id(),
                key: fetch.key,
                snapshot: expired,
                source,
            };
            self.namespaces[fetch.namespace].with_blame(entry, self.context.now())
        } else {
            self.relay_entry(fetch.cache_id(), fetch.key, expired, source)
        };
        self.answer_waiters(id, &fetch, FetchAnswer::Expired);
    }
}
