//! TTLs in caches that the rows of traces set. The TTL of a read applies to the value that it
//! fetches; the TTL of a write, to the value that it writes. Both can outlast their request, so
//! they are copied here from its record.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, NamespaceIx, Span, Version};
use edgelag_model::cache::Tier;
use edgelag_model::case::Case;

use crate::event::FetchId;
use crate::requests::{Fetch, WriteThrough};

/// The TTLs of fetches and written values that replace those of the caches.
#[derive(Default)]
pub(crate) struct TtlOverrides {
    /// By the index of a fetch in its slab. Only entries of fetches in progress are valid.
    fetches: Vec<Option<Span>>,
    written: FxHashMap<(NamespaceIx, KeyId, Version), Span>,
}

impl TtlOverrides {
    /// Creates an empty table; `None` if no trace row sets a TTL.
    pub(crate) fn of_case(case: &Case) -> Option<Box<TtlOverrides>> {
        case.trace_clients()
            .filter_map(|population| population.trace.as_ref())
            .any(|trace| trace.counts.with_ttl + trace.counts.with_expiry > 0)
            .then(Box::default)
    }

    /// Notes the TTL of a fetch that begins, or that it has none.
    pub(crate) fn set_for_fetch(&mut self, id: FetchId, ttl: Option<Span>) {
        let index = usize::from(id);
        if index >= self.fetches.len() {
            self.fetches.resize(index + 1, None);
        }
        self.fetches[index] = ttl;
    }

    /// Gives a fetch the TTL of the fetch on whose behalf it begins.
    pub(crate) fn pass_on(&mut self, front: FetchId, id: FetchId) {
        self.set_for_fetch(id, self.fetches[usize::from(front)]);
    }

    /// Notes the TTL that a write sets for its version.
    pub(crate) fn set_for_version(
        &mut self,
        namespace: NamespaceIx,
        key: KeyId,
        version: Version,
        ttl: Span,
    ) {
        self.written.insert((namespace, key, version), ttl);
    }

    /// The TTL for the result of a fetch. An edge cache takes that of its read, or else that of the
    /// fetched version, as an upper cache does. Local caches have only their own.
    pub(crate) fn of_fetch(&self, id: FetchId, fetch: &Fetch) -> Option<Span> {
        let of_version = || self.of_version(fetch.namespace, fetch.key, fetch.snapshot.version);
        match fetch.tier {
            Tier::Local => None,
            Tier::Edge => self.fetches[usize::from(id)].or_else(of_version),
            Tier::Upper => of_version(),
        }
    }

    /// The TTL for the value that a write stores in the edge cache of its writer.
    pub(crate) fn of_write_through(&self, write: &WriteThrough) -> Option<Span> {
        if write.cache.tier == Tier::Local {
            return None;
        }
        self.of_version(write.cache.namespace, write.key, write.snapshot.version)
    }

    fn of_version(&self, namespace: NamespaceIx, key: KeyId, version: Version) -> Option<Span> {
        self.written.get(&(namespace, key, version)).copied()
    }
}
