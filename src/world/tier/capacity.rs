//! Caches of limited capacity: requests, admission and eviction. All namespaces share the capacity
//! of a cache, but each namespace stores its own entries.

use crate::World;
use crate::event::FetchId;
use crate::namespace::NamespaceState;
use crate::requests::{Fetch, WriteThrough};
use crate::tier::Tiers;
use crate::trace::{StepKind, Tier};
use crate::trial::streams::Purpose;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, RngStream};
use edgelag_core::case::{CacheGroup, Case, LimitedCaches};
use edgelag_core::model::cache::{BoundedCache, Cache, Object};

/// All caches whose capacity is limited.
pub(crate) struct BoundedCaches {
    /// For the edge tier and the upper tier: the sub-caches of each location. Empty for locations
    /// without a limit.
    tiers: [Vec<Vec<BoundedCache>>; 2],
    /// A reusable buffer for evicted objects.
    evicted: Vec<Object>,
}

/// Identifies one sub-cache of a tier at a location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct CachePlace {
    pub(crate) tier: Tier,
    pub(crate) at: LocationIx,
    pub(crate) sub: u16,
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
    /// The stream for the admission decision.
    rng_stream: RngStream,
}

impl BoundedCaches {
    /// Creates the caches that serve the locations for which `is_included` is true; `None` if no
    /// capacity is limited.
    pub(crate) fn new(
        case: &Case,
        is_included: impl Fn(LocationIx) -> bool,
    ) -> Option<Box<BoundedCaches>> {
        case.limits_caches().then(|| {
            let all = || (0..case.locations.len()).map(LocationIx::from_position);
            let is_used = |upper: LocationIx| {
                let tiers = case
                    .namespaces
                    .iter()
                    .filter_map(|namespace| namespace.upper.as_ref());
                let mut routes = tiers.flat_map(|tier| {
                    all().map(move |at| (at, tier.at[usize::from(tier.serving[at])]))
                });
                routes.any(|(at, serving)| serving == upper && is_included(at))
            };
            let edge = |at| {
                if is_included(at) {
                    new_caches(case.limited_edge(at))
                } else {
                    Vec::new()
                }
            };
            let upper = |at| match case.limited_upper(at) {
                Some(limited) if is_used(at) => new_caches(Some(limited)),
                _ => Vec::new(),
            };
            Box::new(BoundedCaches {
                tiers: [all().map(edge).collect(), all().map(upper).collect()],
                evicted: Vec::new(),
            })
        })
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, place: CachePlace) -> Option<&mut BoundedCache> {
        self.tiers[place.tier as usize]
            .get_mut(place.at.index())?
            .get_mut(usize::from(place.sub))
    }

    /// Records that a cache answers a request with an entry.
    #[inline]
    pub(crate) fn record_use(&mut self, place: CachePlace, namespace: NamespaceIx, key: KeyId) {
        if let Some(cache) = self.get_mut(place) {
            cache.record_use(Object::new(namespace, key));
        }
    }

    /// Records the request of an edge cache to an upper cache. `is_counted`: it counts in the
    /// results.
    #[cold]
    pub(crate) fn ask_upper(
        &mut self,
        state: &mut NamespaceState,
        place: CachePlace,
        edge: &Fetch,
        is_served: bool,
        is_counted: bool,
    ) {
        let &Fetch {
            namespace,
            location,
            key,
            ..
        } = edge;
        let Some(cache) = self.get_mut(place) else {
            return;
        };
        if is_served {
            cache.record_use(Object::new(namespace, key));
        }
        if is_counted {
            let bytes = state.size(key).as_u64();
            state
                .tally
                .bounded_cache(place.tier as usize, location)
                .count(bytes, is_served);
        }
    }

    /// Empties all caches at a location.
    pub(crate) fn clear_at(&mut self, location: LocationIx) {
        self.tiers
            .iter_mut()
            .filter_map(|tier| tier.get_mut(location.index()))
            .flatten()
            .for_each(BoundedCache::clear);
    }

    /// Removes an entry for a reason other than eviction.
    pub(crate) fn remove(&mut self, place: CachePlace, namespace: NamespaceIx, key: KeyId) {
        if let Some(cache) = self.get_mut(place) {
            cache.remove(Object::new(namespace, key));
        }
    }
}

fn new_caches(limited: Option<LimitedCaches>) -> Vec<BoundedCache> {
    let Some(LimitedCaches {
        count, capacity, ..
    }) = limited
    else {
        return Vec::new();
    };
    (0..count).map(|_| BoundedCache::new(capacity)).collect()
}

impl World<'_> {
    /// Applies the capacity limit after a fetch has stored its result. `was_live`: the cache could
    /// still serve the previous entry.
    pub(crate) fn admit_fill(&mut self, fetch: &Fetch, was_live: bool) {
        let &Fetch {
            namespace,
            tier,
            key,
            sub,
            rng_stream,
            ..
        } = fetch;
        let place = CachePlace {
            tier,
            at: self.context.location_of_cache(fetch).expect("it was asked"),
            sub,
        };
        self.admit(
            place,
            StoredEntry {
                namespace,
                key,
                was_live,
                is_use: false,
                rng_stream,
            },
        );
    }

    /// Applies the capacity limit after a write has stored its value in an edge cache.
    pub(crate) fn admit_write_through(&mut self, write: &WriteThrough, was_live: bool) {
        let &WriteThrough {
            namespace,
            location,
            key,
            sub,
            snapshot,
            ..
        } = write;
        let version_stream = self.namespaces[namespace]
            .stream
            .substream(u64::from(key.0) << 32 | u64::from(snapshot.version.number()));
        let rng_stream = version_stream.substream(self.context.trial.streams.location(location));
        let place = CachePlace {
            tier: Tier::Edge,
            at: location,
            sub,
        };
        self.admit(
            place,
            StoredEntry {
                namespace,
                key,
                was_live,
                is_use: true,
                rng_stream,
            },
        );
    }

    /// Applies the capacity limit after a cache has stored an entry: evicts other entries to make
    /// room, or removes the new entry if the cache does not admit it.
    fn admit(&mut self, place: CachePlace, entry: StoredEntry) {
        let StoredEntry {
            namespace,
            key,
            was_live,
            is_use,
            rng_stream,
        } = entry;
        let World {
            tiers: Tiers { bounded_caches, .. },
            namespaces,
            ..
        } = self;
        let Some(bounded_caches) = bounded_caches else {
            return;
        };
        let mut evicted = std::mem::take(&mut bounded_caches.evicted);
        let Some(bounded) = bounded_caches.get_mut(place) else {
            return;
        };
        let object = Object::new(namespace, key);
        let state = &mut namespaces[namespace];
        let size = state.size(key);
        let Some(cache) = state.cache_at(place) else {
            return;
        };
        match cache.entry(key) {
            None => bounded.remove(object),
            Some(_) if was_live => {
                if is_use {
                    bounded.record_use(object);
                }
            }
            Some(_) => {
                bounded.remove(object);
                if !bounded.store(
                    object,
                    size,
                    Purpose::Admission.of(rng_stream).bits(),
                    &mut evicted,
                ) {
                    cache.evict(key);
                }
            }
        }
        if !evicted.is_empty() {
            evicted
                .drain(..)
                .for_each(|victim| self.evict(place, victim));
        }
        if let Some(bounded_caches) = &mut self.tiers.bounded_caches {
            bounded_caches.evicted = evicted;
        }
    }

    /// Removes the entry of an evicted object, and counts the eviction.
    fn evict(&mut self, place: CachePlace, victim: Object) {
        let (namespace, key) = (victim.namespace(), victim.key());
        let now = self.context.now();
        let state = &mut self.namespaces[namespace];
        if let Some(cache) = state.cache_at(place) {
            cache.evict(key);
        }
        if (self.context.trial.case.warmup..self.context.trial.case.horizon).contains(&now) {
            state
                .tally
                .bounded_cache(place.tier as usize, place.at)
                .evictions += 1;
        }
        let CachePlace { tier, at, sub } = place;
        self.context
            .note(namespace, key, || StepKind::Evicted { tier, at, sub });
        let spec = self.namespaces[namespace].spec;
        if let Some(group) = place.group(spec.upper.as_ref().map_or(&[], |upper| &upper.at)) {
            self.serving_changed(namespace, key, |reader| group.serves(spec, reader));
        }
    }
}

impl CachePlace {
    /// The group to which the cache belongs in a namespace with these upper-tier locations; `None`
    /// if the namespace has no upper cache there.
    fn group(self, uppers: &[LocationIx]) -> Option<CacheGroup> {
        match self.tier {
            Tier::Edge => Some(CacheGroup::Edge(self.at)),
            Tier::Upper => uppers
                .iter()
                .position(|&upper| upper == self.at)
                .map(|at| CacheGroup::Upper(at as u16)),
        }
    }
}

impl NamespaceState<'_> {
    /// The namespace's entries in a cache.
    fn cache_at(&mut self, place: CachePlace) -> Option<&mut Cache<FetchId>> {
        let uppers = self.spec.upper.as_ref().map_or(&[][..], |upper| &upper.at);
        let group = place.group(uppers)?;
        self.caches_mut(group).get_mut(usize::from(place.sub))
    }
}

impl Tiers {
    /// Counts the remaining entries of the caches, and removes the caches. Called at the end of a
    /// trial, or after the reads of a group of locations.
    pub(crate) fn count_bounded_caches(&mut self, namespaces: &mut [NamespaceState]) {
        let Some(bounded_caches) = self.bounded_caches.take() else {
            return;
        };
        for (tier, locations) in bounded_caches.tiers.iter().enumerate() {
            for (at, cache) in locations
                .iter()
                .enumerate()
                .flat_map(|(at, subs)| subs.iter().map(move |sub| (at, sub)))
            {
                for object in cache.objects() {
                    let state = &mut namespaces[object.namespace()];
                    let bytes = state.size(object.key()).as_u64();
                    let tally = state
                        .tally
                        .bounded_cache(tier, LocationIx::from_position(at));
                    tally.entries += 1;
                    tally.bytes += u128::from(bytes);
                }
            }
        }
    }
}
