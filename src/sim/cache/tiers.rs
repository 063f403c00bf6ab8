//! The caches of a namespace, by tier, location and sub-cache.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, GarbageCollection, KeyId, LocationIx, NamespaceIx, Version};
use edgelag_model::cache::{Cache, CacheSetup, Tier, TierRules};
use edgelag_model::case::{CacheGroup, Case, Namespace};
use edgelag_model::conflicts::ConflictsSpec;

use crate::event::{CacheId, FetchId, WaitingPurgeId};
use crate::id_slab::IdSlab;
use crate::requests::{WaitingPurge, WriteThrough};
use crate::trial::Trial;
use crate::trial::streams::StreamLabel;
use crate::write_log::CacheLog;

/// The cache state of one namespace.
pub(crate) struct Tiers<'a> {
    pub(super) index: NamespaceIx,
    pub(super) spec: &'a Namespace,
    /// By the number of the [`Tier`].
    by_tier: [TierCaches; 3],
    /// For each location, its position among those that are simulated now.
    slots: Vec<Option<u16>>,
    /// The cache TTLs that writes have set for their versions.
    write_ttls: FxHashMap<(KeyId, Version), Duration>,
    /// Whether there is one tier, behind which reads are never stale.
    pub(super) has_single_staleness_source: bool,
    /// All caches that writes purge, even if their location is not simulated now.
    pub(super) purge_targets: Vec<CacheGroup>,
    pub(super) waiting_purges: IdSlab<WaitingPurgeId, WaitingPurge>,
    /// Filled while only writes are simulated.
    pub(crate) log: CacheLog,
    /// The logged write-throughs, while only reads are simulated.
    pub(super) logged_writes: &'a [WriteThrough],
}

/// The caches of one tier; none if the namespace lacks the tier.
#[derive(Default)]
struct TierCaches {
    rules: Option<Arc<TierRules>>,
    per_location: u16,
    /// The sub-caches of a location are adjacent.
    caches: Vec<Cache<FetchId>>,
}

/// The order in which the operations on different keys are simulated.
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

    /// Starts over with empty caches at these locations. They reuse the memory of earlier ones.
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

    /// Empties the caches of a tier that serve a location, and creates them if necessary.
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

    /// Whether a location is simulated now.
    pub(crate) fn simulates(&self, location: LocationIx) -> bool {
        self.slots[location].is_some()
    }

    /// `None` if the namespace lacks the tier.
    #[inline]
    pub(super) fn rules(&self, tier: Tier) -> Option<&TierRules> {
        self.by_tier[tier as usize].rules.as_deref()
    }

    /// The cache that a read reaches first, or `None` if the namespace has no caches.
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

    /// The caches of a tier that serve a location; none if the namespace lacks the tier.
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

    /// # Panics
    ///
    /// If the cache doesn't exist or its location is not simulated.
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

    /// Records the cache TTL that a write sets for its version.
    pub(crate) fn set_ttl(&mut self, key: KeyId, version: Version, ttl: Duration) {
        self.write_ttls.insert((key, version), ttl);
    }

    /// The TTL that clients have set for a value: the `requested` one of a read, which only the
    /// edge honors, or else that of its write. Local caches honor neither.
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

/// Any location that a group of caches serves, by which a [`CacheId`] names them. `None` for an
/// upper cache that serves nobody.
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

/// Whether the capacity of a cache is limited.
fn is_bounded(case: &Case, id: CacheId) -> bool {
    let spec = &case.namespaces[id.namespace];
    spec.limited_caches(id.tier, id.host(spec)).is_some()
}

/// Whether the replicas of a namespace always answer with the latest committed write.
fn has_fresh_replicas(spec: &Namespace) -> bool {
    spec.policy.reads_are_fresh()
        && !spec.has_faults
        && spec.change_stream.is_none()
        && matches!(spec.conflicts, ConflictsSpec::Arrival)
}
