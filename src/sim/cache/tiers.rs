//! Stores a namespace's caches, indexed by tier, location, and sub-cache.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, GarbageCollection, KeyId, LocationIx, NamespaceIx, Version};
use edgelag_model::cache::{Cache, CacheSetup, Tier, TierRules};
use edgelag_model::case::{CacheGroup, Case, Namespace};
use edgelag_model::conflicts::ConflictsSpec;

use crate::event::id_slab::IdSlab;
use crate::event::{CacheId, FetchId, WaitingPurgeId};
use crate::group::write_log::CacheLog;
use crate::request::{WaitingPurge, WriteThrough};
use crate::trial::Trial;
use crate::trial::streams::StreamLabel;

/// Per-namespace cache state.
pub(crate) struct Tiers<'a> {
    pub(super) index: NamespaceIx,
    pub(super) spec: &'a Namespace,
    /// Indexed by [`Tier`] discriminant.
    by_tier: [TierCaches; 3],
    /// Maps each location to its index among the currently simulated locations.
    slots: Vec<Option<u16>>,
    /// Per-version cache TTLs set by writes.
    write_ttls: FxHashMap<(KeyId, Version), Duration>,
    /// True if a single tier sits in front of always-fresh replicas, so any stale read must come
    /// from that tier.
    pub(super) has_single_staleness_source: bool,
    /// Every cache group that receives purges, including groups at locations that aren't currently
    /// simulated.
    pub(super) purge_targets: Vec<CacheGroup>,
    pub(super) waiting_purges: IdSlab<WaitingPurgeId, WaitingPurge>,
    /// Purges and write-throughs recorded during the write pass of partitioned execution.
    pub(crate) log: CacheLog,
    /// The write-throughs to replay during the read pass of partitioned execution.
    pub(super) logged_writes: &'a [WriteThrough],
}

/// All caches in one tier. Empty if the namespace doesn't use the tier.
#[derive(Default)]
struct TierCaches {
    rules: Option<Arc<TierRules>>,
    per_location: u16,
    /// Each location's sub-caches are stored contiguously.
    caches: Vec<Cache<FetchId>>,
}

/// Whether the simulation interleaves operations across keys or runs one key at a time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum KeyOrder {
    Interleaved,
    OneAtATime,
}

impl<'a> Tiers<'a> {
    pub(super) fn new(case: &'a Case, index: NamespaceIx) -> Tiers<'a> {
        let spec = &case.namespaces[index];

        let mut by_tier: [TierCaches; 3] = Default::default();
        for tier in Tier::ALL {
            if let Some(options) = spec.tier(tier) {
                by_tier[tier as usize] = TierCaches {
                    rules: Some(Arc::new(TierRules::new(options))),
                    per_location: options.sub_caches,
                    caches: Vec::new(),
                };
            }
        }

        Tiers {
            index,
            spec,
            by_tier,
            slots: vec![None; case.locations.len()],
            write_ttls: FxHashMap::default(),
            has_single_staleness_source: spec.tiers().count() == 1 && has_fresh_replicas(spec),
            purge_targets: case.purged_caches(index),
            waiting_purges: IdSlab::default(),
            log: CacheLog::default(),
            logged_writes: &[],
        }
    }

    /// Switches to simulating `locations`, starting from empty caches. Reuses existing allocations.
    pub(super) fn restart(&mut self, trial: &Trial, locations: &[LocationIx], order: KeyOrder) {
        self.slots.fill(None);
        for (slot, &location) in (0..).zip(locations) {
            self.slots[location] = Some(slot);
        }

        for tier in Tier::ALL {
            for &location in locations {
                self.reset(trial, tier, location, order);
            }
        }
    }

    /// Clears the `tier` caches that serve `location`, creating any that don't exist yet.
    pub(super) fn reset(
        &mut self,
        trial: &Trial,
        tier: Tier,
        location: LocationIx,
        order: KeyOrder,
    ) {
        let Some(rules) = self.by_tier[tier as usize].rules.clone() else {
            return;
        };

        for id in self.serving(tier, location) {
            let setup = CacheSetup {
                ttl_stream: trial.cache_stream(id, StreamLabel::Ttl),
                timer_stream: trial.cache_stream(id, StreamLabel::Poll),
                garbage_collection: if is_bounded(trial.case, id) {
                    GarbageCollection::Never
                } else {
                    trial.garbage_collection
                },
                one_key_at_a_time: order == KeyOrder::OneAtATime,
            };

            let position = self.position(id);
            let caches = &mut self.by_tier[tier as usize].caches;
            match caches.get_mut(position) {
                Some(cache) => cache.restart(setup),
                None => caches.resize_with(position + 1, || Cache::new(rules.clone(), setup)),
            }
        }
    }

    /// Returns true if `location` is currently being simulated.
    pub(crate) fn simulates(&self, location: LocationIx) -> bool {
        self.slots[location].is_some()
    }

    /// Returns the caching rules for `tier`, or `None` if the namespace doesn't use it.
    #[inline]
    pub(super) fn rules(&self, tier: Tier) -> Option<&TierRules> {
        self.by_tier[tier as usize].rules.as_deref()
    }

    /// Returns the first cache on the read path, or `None` if the namespace is uncached.
    #[inline]
    pub(crate) fn first(&self, location: LocationIx, sub_cache: u16) -> Option<CacheId> {
        let tier = self.spec.first_tier();
        self.rules(tier)?;
        Some(CacheId {
            namespace: self.index,
            tier,
            location,
            sub_cache,
        })
    }

    /// Iterates over the `tier` caches that serve `location`. Yields nothing if the namespace
    /// doesn't use the tier.
    #[inline]
    pub(crate) fn serving(
        &self,
        tier: Tier,
        location: LocationIx,
    ) -> impl Iterator<Item = CacheId> + use<> {
        let namespace = self.index;
        (0..self.by_tier[tier as usize].per_location).map(move |sub_cache| CacheId {
            namespace,
            tier,
            location,
            sub_cache,
        })
    }

    /// Returns the cache identified by `id`.
    ///
    /// # Panics
    /// Panics if the cache doesn't exist or its location isn't being simulated.
    #[inline]
    pub(crate) fn get(&self, id: CacheId) -> &Cache<FetchId> {
        &self.by_tier[id.tier as usize].caches[self.position(id)]
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: CacheId) -> &mut Cache<FetchId> {
        let position = self.position(id);
        &mut self.by_tier[id.tier as usize].caches[position]
    }

    #[inline]
    fn position(&self, id: CacheId) -> usize {
        let slot = match (id.tier, &self.spec.upper) {
            (Tier::Upper, Some(upper)) => upper.serving[id.location],
            _ => self.slots[id.location].expect("the location is simulated"),
        };
        let per_location = self.by_tier[id.tier as usize].per_location;
        usize::from(slot) * usize::from(per_location) + usize::from(id.sub_cache)
    }

    /// Records the cache TTL specified by the write that created `version`.
    pub(crate) fn set_ttl(&mut self, key: KeyId, version: Version, ttl: Duration) {
        self.write_ttls.insert((key, version), ttl);
    }

    /// Returns the client-specified TTL that `tier` applies to a version, if any.
    ///
    /// The edge tier prefers `read_ttl` and falls back to the write's TTL. The upper tier honors
    /// only the write's TTL, and local caches ignore both.
    #[inline]
    pub(super) fn client_ttl(
        &self,
        tier: Tier,
        key: KeyId,
        version: Version,
        read_ttl: Option<Duration>,
    ) -> Option<Duration> {
        let write_ttl = || self.write_ttls.get(&(key, version)).copied();
        match tier {
            Tier::Local => None,
            Tier::Edge => read_ttl.or_else(write_ttl),
            Tier::Upper => write_ttl(),
        }
    }
}

/// Returns a location served by `caches`, for addressing them with a [`CacheId`]. Returns `None`
/// for an upper cache that no location uses.
pub(super) fn served_location(spec: &Namespace, caches: CacheGroup) -> Option<LocationIx> {
    match caches {
        CacheGroup::Local(location) | CacheGroup::Edge(location) => Some(location),
        CacheGroup::Upper(slot) => {
            let upper = spec.upper.as_ref()?;
            upper
                .serving
                .iter()
                .position(|&serving| serving == slot)
                .map(LocationIx::from_position)
        }
    }
}

/// Returns true if the cache has a capacity limit.
fn is_bounded(case: &Case, id: CacheId) -> bool {
    let spec = &case.namespaces[id.namespace];
    spec.limited_caches(id.tier, id.host(spec)).is_some()
}

/// Returns true if replica reads in this namespace always see the latest committed write.
fn has_fresh_replicas(spec: &Namespace) -> bool {
    spec.policy.reads_are_fresh()
        && !spec.has_faults
        && spec.change_stream.is_none()
        && matches!(spec.conflicts, ConflictsSpec::Arrival)
}
