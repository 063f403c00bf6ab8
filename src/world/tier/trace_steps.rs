//! Trace steps that record which values caches receive.

use crate::context::Context;
use crate::namespace::NamespaceState;
use crate::requests::{Fetch, WriteThrough};
use crate::trace::{RequestTrace, StepKind, Tier};

impl NamespaceState<'_> {
    /// Records that a fetch has brought a value to its cache.
    #[inline]
    pub(crate) fn note_fill(&mut self, context: &mut Context, fetch: &Fetch) {
        if context.tracer.is_none() || fetch.snapshot.failure.is_some() {
            return;
        }
        let &Fetch {
            namespace,
            location,
            key,
            sub,
            snapshot,
            rng_stream,
            tier,
            ..
        } = fetch;
        let at = context.location_of_cache(fetch);
        let entry = self
            .cache_mut(tier, location, sub)
            .and_then(|(cache, _)| cache.entry(key));
        let expires = entry
            .filter(|entry| entry.snapshot == snapshot)
            .map(|entry| entry.expires);
        if let Some(at) = at {
            let trace_id = Some(RequestTrace::of(rng_stream));
            context.note(namespace, key, || StepKind::Filled {
                trace_id,
                tier,
                at,
                sub,
                snapshot,
                expires,
            });
        }
    }

    /// Records that a write has stored its value in an edge cache.
    #[inline]
    pub(crate) fn note_write_through(&mut self, context: &mut Context, write: &WriteThrough) {
        let &WriteThrough {
            namespace,
            location: at,
            key,
            sub,
            snapshot,
            ..
        } = write;
        if context.tracer.is_none() {
            return;
        }
        let cache = self.edge_cache(at, sub);
        let expires = cache
            .and_then(|(cache, _)| cache.entry(key))
            .map(|entry| entry.expires);
        let (trace_id, tier) = (None, Tier::Edge);
        context.note(namespace, key, || StepKind::Filled {
            trace_id,
            tier,
            at,
            sub,
            snapshot,
            expires,
        });
    }
}
