//! The cache tiers: how reads and writes pass through them, purges, polls, limited capacity,
//! and TTLs from traces.

pub(crate) mod capacity;
pub(crate) mod crash;
pub(crate) mod fetch;
pub(crate) mod origin;
pub(crate) mod polls;
pub(crate) mod purge;
pub(crate) mod read;
pub(crate) mod ttl_overrides;
pub(crate) mod waiting;
pub(crate) mod write;

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use edgelag_base::Time;

use crate::cache::capacity::BoundedCaches;
use crate::cache::ttl_overrides::TtlOverrides;
use crate::event::FetchId;
use crate::id_slab::IdSlab;
use crate::requests::Fetch;

/// The state of the cache tiers that all namespaces share. The entries are in
/// [`NamespaceState`](crate::group::NamespaceState).
#[derive(Default)]
pub(crate) struct Tiers {
    /// Fetches in progress.
    pub(crate) fetches: IdSlab<FetchId, Fetch>,
    /// For each fetch, the requests that each need a later fetch of their own: operations at the
    /// first tier, fetches at the others.
    queues: FxHashMap<FetchId, VecDeque<u32>>,
    /// With `ttl_capped`: for each answered fetch, when the entry expires that has answered it.
    caps: FxHashMap<FetchId, Time>,
    /// Caches of limited capacity; `None` if no capacity is limited.
    pub(crate) bounded_caches: Option<Box<BoundedCaches>>,
    /// TTLs from the rows of traces; `None` if no trace sets any.
    pub(crate) ttl_overrides: Option<Box<TtlOverrides>>,
}

impl Tiers {
    /// Takes the latest expiry that the next tier allows for the result of a fetch, if any.
    #[inline]
    fn take_cap(&mut self, fetch: FetchId) -> Option<Time> {
        // Nearly always so; this saves the hash.
        if self.caps.is_empty() {
            return None;
        }
        self.caps.remove(&fetch)
    }
}
