//! Caches of limited capacity: requests and eviction. All namespaces share the capacity
//! of an edge cache or an upper cache, but each namespace stores its own entries. Local caches have
//! a limit for each namespace.

use edgelag_base::{KeyId, LocationIx, NamespaceIx};
use edgelag_model::cache::{BoundedCache, Cache, Capacity, EvictionSpec, Limit, Object, Tier};
use edgelag_model::case::{CacheGroup, Case, LimitedCaches, Namespace};

use crate::World;
use crate::cache::Tiers;
use crate::counters::weighted;
use crate::event::{CacheId, FetchId};
use crate::group::NamespaceState;
use crate::requests::{Fetch, WriteThrough};
use crate::trace::StepKind;
use crate::trial::Trial;

/// The sub-caches of each location; empty for locations without a limit.
type ByLocation = Vec<Vec<BoundedCache>>;

/// All caches whose capacity is limited.
pub(crate) struct BoundedCaches {
    /// For the edge tier and the upper tier, by the number of the [`Tier`].
    shared: [ByLocation; 2],
    /// For the local caches of each namespace.
    local: Vec<ByLocation>,
    /// A reusable buffer for evicted objects.
    evicted: Vec<Object>,
}

/// Identifies one sub-cache of a tier at a location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct CachePlace {
    /// It matters only for local caches.
    pub(crate) namespace: NamespaceIx,
    pub(crate) tier: Tier,
    pub(crate) at: LocationIx,
    pub(crate) sub_cache: u16,
}

impl CachePlace {
    /// Where a cache of a namespace is.
    #[inline]
    pub(crate) fn of(namespace: &Namespace, id: CacheId) -> CachePlace {
        let at = match (id.tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => upper.location_for(id.location),
            _ => id.location,
        };

        CachePlace {
            namespace: id.namespace,
            tier: id.tier,
            at,
            sub_cache: id.sub_cache,
        }
    }

    /// The group to which the cache belongs in a namespace; `None` if the namespace has no such
    /// cache there.
    fn group(self, namespace: &Namespace) -> Option<CacheGroup> {
        CacheGroup::at(namespace, self.tier, self.at)
    }
}

/// An entry that a cache has just stored.
#[derive(Clone, Copy, Debug)]
struct StoredEntry {
    namespace: NamespaceIx,
    key: KeyId,
    /// Whether the cache could still serve the previous entry of the key.
    was_live: bool,
    /// Whether storing it also counts as a use: true for a write, false for a fetch, whose request
    /// was counted before.
    is_use: bool,
    /// For how many keys its key stands in a sample; otherwise 1.
    copies: u64,
}

impl BoundedCaches {
    /// Creates the caches that serve the locations for which `is_included` is true; `None` if no
    /// capacity is limited.
    pub(crate) fn new(
        case: &Case,
        is_included: impl Fn(LocationIx) -> bool,
    ) -> Option<Box<BoundedCaches>> {
        let limits_local_caches = case
            .namespaces
            .iter()
            .any(|spec| local_limit(spec).is_some());
        if !case.limits_caches() && !limits_local_caches {
            return None;
        }

        let mut edge = Vec::new();
        let mut upper = Vec::new();
        for at in (0..case.locations.len()).map(LocationIx::from_position) {
            edge.push(match case.limited_edge(at) {
                Some(limited) if is_included(at) => new_caches(limited),
                _ => Vec::new(),
            });
            upper.push(match case.limited_upper(at) {
                Some(limited) if upper_serves_any(case, at, &is_included) => new_caches(limited),
                _ => Vec::new(),
            });
        }

        let local = case
            .namespaces
            .iter()
            .map(|spec| new_local_caches(case, spec, &is_included))
            .collect();
        Some(Box::new(BoundedCaches {
            shared: [edge, upper],
            local,
            evicted: Vec::new(),
        }))
    }

    /// `None` if the capacity of this cache is not limited.
    #[inline]
    pub(crate) fn get_mut(&mut self, place: CachePlace) -> Option<&mut BoundedCache> {
        self.at(place.namespace, place.tier, place.at)
            .get_mut(usize::from(place.sub_cache))
    }

    /// The limited caches of a tier at a location.
    #[inline]
    fn at(&mut self, namespace: NamespaceIx, tier: Tier, at: LocationIx) -> &mut [BoundedCache] {
        let by_location = match tier {
            Tier::Local => &mut self.local[namespace],
            Tier::Edge | Tier::Upper => &mut self.shared[tier as usize],
        };
        &mut by_location[at]
    }

    /// Empties the caches of a tier at a location.
    pub(crate) fn clear_at(&mut self, namespace: NamespaceIx, tier: Tier, location: LocationIx) {
        for cache in self.at(namespace, tier, location) {
            cache.clear();
        }
    }

    /// Removes an entry for a reason other than eviction.
    pub(crate) fn remove(&mut self, place: CachePlace, key: KeyId) {
        if let Some(cache) = self.get_mut(place) {
            cache.remove(Object::new(place.namespace, key));
        }
    }
}

fn new_caches(limited: LimitedCaches) -> Vec<BoundedCache> {
    (0..limited.count)
        .map(|_| BoundedCache::new(limited.capacity))
        .collect()
}

/// The maximum number of entries in each local cache of a namespace, if there is one.
fn local_limit(namespace: &Namespace) -> Option<u32> {
    namespace.local.as_ref()?.entries
}

/// The limits of the local caches of a namespace at the included locations.
fn new_local_caches(
    case: &Case,
    namespace: &Namespace,
    is_included: impl Fn(LocationIx) -> bool,
) -> ByLocation {
    let processes = namespace.local.as_ref().map_or(0, |rules| rules.sub_caches);

    let mut by_location = Vec::new();
    for at in (0..case.locations.len()).map(LocationIx::from_position) {
        let mut caches = Vec::new();
        if let Some(entries) = local_limit(namespace)
            && is_included(at)
        {
            let capacity = Capacity {
                limit: Limit::Entries(u64::from(entries)),
                eviction: EvictionSpec::Lru,
            };
            caches.resize_with(usize::from(processes), || BoundedCache::new(capacity));
        }
        by_location.push(caches);
    }
    by_location
}

/// Whether the upper caches at `at` serve one of the included locations, in any namespace.
fn upper_serves_any(case: &Case, at: LocationIx, is_included: impl Fn(LocationIx) -> bool) -> bool {
    let mut included = (0..case.locations.len())
        .map(LocationIx::from_position)
        .filter(|&location| is_included(location));
    let upper_tiers = case
        .namespaces
        .iter()
        .filter_map(|namespace| namespace.upper.as_ref());
    included.any(|location| {
        upper_tiers
            .clone()
            .any(|upper| upper.location_for(location) == at)
    })
}

impl World<'_> {
    /// Records that a cache answers a request with its entry of a key.
    #[inline]
    pub(crate) fn record_use(&mut self, id: CacheId, key: KeyId) {
        if let Some(bounded) = self.limit_of(id) {
            bounded.record_use(Object::new(id.namespace, key));
        }
    }

    /// What limits the capacity of a cache, if anything does.
    #[inline]
    fn limit_of(&mut self, id: CacheId) -> Option<&mut BoundedCache> {
        let bounded_caches = self.tiers.bounded_caches.as_mut()?;
        bounded_caches.get_mut(CachePlace::of(self.namespaces[id.namespace].spec, id))
    }

    /// Applies the capacity limit after a fetch has stored its result. `was_live`: the cache could
    /// still serve the previous entry.
    pub(super) fn admit_fill(&mut self, fetch: &Fetch, was_live: bool) {
        let place = CachePlace::of(self.namespaces[fetch.namespace].spec, fetch.cache_id());
        let entry = StoredEntry {
            namespace: fetch.namespace,
            key: fetch.key,
            was_live,
            is_use: false,
            copies: self.context.trial.stratum_size(fetch.namespace, fetch.key),
        };
        self.admit(place, entry);
    }

    /// Applies the capacity limit after a write has stored its value in a cache.
    pub(super) fn admit_write_through(&mut self, write: &WriteThrough, was_live: bool) {
        let state = &self.namespaces[write.cache.namespace];

        let place = CachePlace::of(state.spec, write.cache);
        let entry = StoredEntry {
            namespace: write.cache.namespace,
            key: write.key,
            was_live,
            is_use: true,
            copies: self
                .context
                .trial
                .stratum_size(write.cache.namespace, write.key),
        };
        self.admit(place, entry);
    }

    /// Applies the capacity limit after a cache has stored an entry: evicts other entries to make
    /// room, or removes the new entry if it is larger than the cache.
    fn admit(&mut self, place: CachePlace, entry: StoredEntry) {
        let Some(bounded_caches) = &mut self.tiers.bounded_caches else {
            return;
        };
        // Evictions need the whole world, so the buffer leaves it meanwhile.
        let mut evicted = std::mem::take(&mut bounded_caches.evicted);
        if let Some(bounded) = bounded_caches.get_mut(place) {
            self.namespaces[entry.namespace].admit(bounded, place, entry, &mut evicted);
        }

        for victim in evicted.drain(..) {
            self.evict(place, victim);
        }
        if let Some(bounded_caches) = &mut self.tiers.bounded_caches {
            bounded_caches.evicted = evicted;
        }
    }

    /// Removes the entry of an evicted object, and counts the eviction.
    fn evict(&mut self, place: CachePlace, victim: Object) {
        let CachePlace {
            tier,
            at,
            sub_cache,
            ..
        } = place;
        let namespace = victim.namespace();
        let key = victim.key();
        let state = &mut self.namespaces[namespace];
        if let Some(cache) = state.cache_at(place) {
            cache.evict(key);
        }

        let trial = self.context.trial;
        let now = self.context.now();
        if tier != Tier::Local && trial.case.measures(now) {
            let tally = state.tally.bounded_cache(tier as usize, at);
            tally.evictions += trial.weight(namespace, key, now);
        }

        self.context.note(namespace, key, || StepKind::Evicted {
            tier,
            at,
            sub: sub_cache,
        });
        let id = CacheId {
            namespace,
            tier,
            location: at,
            sub_cache,
        };
        self.context.entry_changes(id, key);

        let spec = state.spec;
        if let Some(group) = place.group(spec) {
            self.serving_changed(namespace, key, |reader| group.serves(spec, reader));
        }
    }
}

impl NamespaceState<'_> {
    /// Tells `bounded`, the limit of the cache at `place`, of a stored entry. Adds the objects that
    /// must make room to `evicted`.
    fn admit(
        &mut self,
        bounded: &mut BoundedCache,
        place: CachePlace,
        entry: StoredEntry,
        evicted: &mut Vec<Object>,
    ) {
        let object = Object::new(entry.namespace, entry.key);
        let size = self.size(entry.key);
        let Some(cache) = self.cache_at(place) else {
            return;
        };

        if cache.entry(entry.key).is_none() {
            bounded.remove(object);
        } else if !entry.was_live {
            // The successor of an expired entry must be admitted like a new object.
            bounded.remove(object);
            let is_admitted = bounded.store(object, size, entry.copies, evicted);
            if !is_admitted {
                cache.evict(entry.key);
            }
        } else if entry.is_use {
            bounded.record_use(object);
        }
    }

    /// The namespace's entries in a cache.
    fn cache_at(&mut self, place: CachePlace) -> Option<&mut Cache<FetchId>> {
        let group = place.group(self.spec)?;
        self.caches_mut(group).get_mut(usize::from(place.sub_cache))
    }
}

impl Tiers {
    /// Counts the remaining entries of the caches, and removes the caches. Called at the end of a
    /// trial, or after the reads of a group of locations.
    pub(crate) fn count_bounded_caches(
        &mut self,
        trial: &Trial,
        namespaces: &mut [NamespaceState],
    ) {
        let Some(bounded_caches) = self.bounded_caches.take() else {
            return;
        };

        for (tier, locations) in bounded_caches.shared.iter().enumerate() {
            for (position, caches) in locations.iter().enumerate() {
                let at = LocationIx::from_position(position);
                for object in caches.iter().flat_map(BoundedCache::objects) {
                    let state = &mut namespaces[object.namespace()];
                    let bytes = state.size(object.key()).as_u64();
                    // The contents belong to one instant, so time has no weight.
                    let weight = trial.key_weight(object.namespace(), object.key());
                    let tally = state.tally.bounded_cache(tier, at);
                    tally.entries += weight;
                    tally.bytes += weighted(bytes, weight);
                }
            }
        }
    }
}
