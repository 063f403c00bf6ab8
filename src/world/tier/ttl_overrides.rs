//! TTLs from the rows of traces. The TTL of a read applies to the value that it fetches; the TTL of
//! a write, to the value that it writes. A write can also set when its value expires.

use rustc_hash::FxHashMap;

use crate::requests::{Fetch, RowTtls};
use crate::trace::Tier;
use edgelag_core::base::{KeyId, NamespaceIx, RngStream, Span, Time, Version};
use edgelag_core::case::Case;
use edgelag_core::model::cache::{Cache, Snapshot, TierSpec};

/// The TTLs of operations, fetches and written values.
#[derive(Default)]
pub(crate) struct TtlOverrides {
    /// For operations in progress, by their random stream. Failed operations remain: their messages
    /// may still arrive.
    operations: FxHashMap<u64, RowTtls>,
    /// For edge fetches in progress, by their random stream.
    fetches: FxHashMap<u64, Span>,
    /// For written values.
    written: FxHashMap<(NamespaceIx, KeyId, Version), Span>,
}

impl TtlOverrides {
    /// Creates an empty table; `None` if no trace row sets a TTL.
    pub(crate) fn of_case(case: &Case) -> Option<Box<TtlOverrides>> {
        case.trace_clients()
            .filter_map(|clients| clients.trace.as_ref())
            .any(|trace| trace.counts.with_ttl + trace.counts.with_expiry > 0)
            .then(Box::default)
    }

    /// Registers the TTLs of an operation that begins.
    pub(crate) fn begins(&mut self, operation: RngStream, ttls: RowTtls) {
        self.operations.insert(operation.bits(), ttls);
    }

    /// Copies the TTLs of an operation to its next part: the write of an update, or a retry.
    pub(crate) fn continue_as(&mut self, before: RngStream, after: RngStream) {
        if let Some(&ttls) = self.operations.get(&before.bits()) {
            self.operations.insert(after.bits(), ttls);
        }
    }

    /// The TTL in caches that an operation sets.
    fn in_caches(&self, operation: RngStream) -> Option<Span> {
        self.operations.get(&operation.bits())?.cache
    }

    /// The time after which the value of a write expires, if the write sets it.
    pub(crate) fn of_value(&self, write: RngStream) -> Option<Span> {
        self.operations.get(&write.bits())?.value
    }

    /// Removes the TTLs of an operation that ends.
    pub(crate) fn ends(&mut self, operation: RngStream) {
        self.operations.remove(&operation.bits());
    }

    /// Copies the TTL of a read to the fetch that it starts.
    pub(crate) fn fetches(&mut self, read: RngStream, fetch: RngStream) {
        if let Some(ttl) = self.in_caches(read) {
            self.fetches.insert(fetch.bits(), ttl);
        }
    }

    /// Copies the TTL of a write to its version.
    pub(crate) fn issued(&mut self, write: RngStream, key: (NamespaceIx, KeyId), version: Version) {
        if let Some(ttl) = self.in_caches(write) {
            self.written.insert((key.0, key.1, version), ttl);
        }
    }

    /// Ends a fetch, and sets the TTL of its result if `is_stored`.
    pub(crate) fn filled<F: Copy + PartialEq>(
        &mut self,
        fetch: &Fetch,
        is_stored: bool,
        cache: &mut Cache<F>,
        now: Time,
        rules: &TierSpec,
    ) {
        let ttl = match fetch.tier {
            Tier::Edge => self.fetches.remove(&fetch.rng_stream.bits()),
            Tier::Upper => None,
        };
        if is_stored {
            let key = (fetch.namespace, fetch.key);
            self.apply(key, fetch.snapshot, ttl, cache, now, rules);
        }
    }

    /// Sets the TTL of a stored value: `ttl` if given, otherwise the TTL of the write, if any.
    pub(crate) fn apply<F: Copy + PartialEq>(
        &self,
        key: (NamespaceIx, KeyId),
        snapshot: Snapshot,
        ttl: Option<Span>,
        cache: &mut Cache<F>,
        now: Time,
        rules: &TierSpec,
    ) {
        let written = || self.written.get(&(key.0, key.1, snapshot.version)).copied();
        if let Some(ttl) = ttl.or_else(written) {
            cache.store_with_ttl(key.1, snapshot, now, rules, ttl);
        }
    }
}
