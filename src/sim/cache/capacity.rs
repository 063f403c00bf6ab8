//! Caches of limited capacity: requests and eviction. All namespaces share the capacity
//! of an edge cache or an upper cache, but each namespace stores its own entries. Local caches have
//! a limit for each namespace.

use edgelag_base::{KeyId, LocationIx, NamespaceIx};
use edgelag_model::cache::{
    BoundedCache, Capacity, EntryChange, EvictionSpec, Input, Limit, Object, Tier,
};
use edgelag_model::case::{CacheGroup, Case, LimitedCaches, Namespace};

use super::tiers::served_location;
use super::{CacheHandler, Caches};
use crate::counters::weighted;
use crate::effect::Effect;
use crate::event::CacheId;
use crate::meter::Meter;
use crate::trace::StepKind;
use crate::trial::Trial;

/// The sub-caches of each location; empty for locations without a limit.
type ByLocation = Vec<Vec<BoundedCache>>;

/// All caches whose capacity is limited.
pub(super) struct BoundedCaches {
    /// For the edge tier and the upper tier, by the number of the [`Tier`].
    shared: [ByLocation; 2],
    /// For the local caches of each namespace.
    local: Vec<ByLocation>,
    /// A reusable buffer for evicted objects.
    evicted: Vec<Object>,
}

impl BoundedCaches {
    /// Creates the caches that serve the locations for which `is_included` is true; `None` if no
    /// capacity is limited.
    pub(super) fn new(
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
    fn get_mut(&mut self, spec: &Namespace, id: CacheId) -> Option<&mut BoundedCache> {
        self.at(id.namespace, id.tier, id.host(spec))
            .get_mut(usize::from(id.sub_cache))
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
    pub(super) fn clear_at(&mut self, namespace: NamespaceIx, tier: Tier, location: LocationIx) {
        for cache in self.at(namespace, tier, location) {
            cache.clear();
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

impl CacheHandler<'_, '_> {
    /// Tells the eviction policy, if there is one, that an entry was used.
    #[inline]
    pub(super) fn record_use(&mut self, cache: CacheId, key: KeyId) {
        if let Some(all) = &mut self.shared.bounded
            && let Some(bounded) = all.get_mut(self.tiers.spec, cache)
        {
            bounded.record_use(Object::new(cache.namespace, key));
        }
    }

    /// Accounts for the space that a changed entry takes or frees.
    pub(super) fn update_capacity(&mut self, cache: CacheId, key: KeyId, change: EntryChange) {
        let Some(all) = &mut self.shared.bounded else {
            return;
        };
        let trial = self.context.trial;
        let object = Object::new(cache.namespace, key);

        let mut evicted = std::mem::take(&mut all.evicted);
        let mut fits = true;
        if let Some(bounded) = all.get_mut(self.tiers.spec, cache) {
            match change {
                EntryChange::Replaced | EntryChange::Expired => {}
                EntryChange::Removed => bounded.remove(object),
                // The successor of an expired entry is admitted like a new object.
                EntryChange::Inserted => {
                    bounded.remove(object);
                    let size = trial.sizes[cache.namespace].get(key);
                    let copies = trial.stratum_size(cache.namespace, key);
                    fits = bounded.store(object, size, copies, &mut evicted);
                }
            }
        }

        for victim in evicted.drain(..) {
            let owner = same_cache_in(trial.case, cache, victim.namespace());
            self.effects.emit(Effect::Evicted(owner, victim.key()));
        }
        all.evicted = evicted;

        if !fits {
            self.apply(cache, key, Input::Evicted);
        }
    }

    /// Removes an entry that has lost its space, and counts the eviction.
    pub(crate) fn evict(&mut self, cache: CacheId, key: KeyId) {
        self.apply(cache, key, Input::Evicted);

        let at = cache.host(self.tiers.spec);
        if cache.tier != Tier::Local && self.context.trial.case.measures(self.context.now()) {
            let tally = self.meter.tally.bounded_cache(cache.tier as usize, at);
            tally.evictions += self.context.weight_now(cache.namespace, key);
        }
        self.context
            .note(cache.namespace, key, || StepKind::Evicted {
                tier: cache.tier,
                at,
                sub: cache.sub_cache,
            });
    }
}

/// The ID of a cache in another namespace that has entries in it.
fn same_cache_in(case: &Case, cache: CacheId, namespace: NamespaceIx) -> CacheId {
    if namespace == cache.namespace {
        return cache;
    }

    let spec = &case.namespaces[namespace];
    let host = cache.host(&case.namespaces[cache.namespace]);
    let location = CacheGroup::at(spec, cache.tier, host)
        .and_then(|caches| served_location(spec, caches))
        .expect("a cache with entries serves somebody");
    CacheId {
        namespace,
        location,
        ..cache
    }
}

impl Caches<'_> {
    pub(crate) fn are_bounded(&self) -> bool {
        self.shared.bounded.is_some()
    }

    /// Loads what lookups of these keys will need into the CPU cache, which bounded caches rarely fit
    /// into. The loop is short, so that the loads overlap.
    pub(crate) fn prefetch(&mut self, id: CacheId, keys: impl Iterator<Item = KeyId>) {
        let tiers = &self.tiers[id.namespace];
        if let Some(all) = &mut self.shared.bounded
            && let Some(bounded) = all.get_mut(tiers.spec, id)
        {
            let cache = tiers.get(id);
            let mut loaded = 0;
            for key in keys {
                loaded ^= cache.prefetch(key) ^ bounded.prefetch(Object::new(id.namespace, key));
            }
            std::hint::black_box(loaded);
        }
    }

    /// Counts the remaining entries of the caches, and removes the caches. Called at the end of a
    /// trial, or after the reads of a group of locations.
    pub(crate) fn count_contents(&mut self, trial: &Trial, meters: &mut [Meter]) {
        let Some(bounded_caches) = self.shared.bounded.take() else {
            return;
        };

        for (tier, locations) in bounded_caches.shared.iter().enumerate() {
            for (position, caches) in locations.iter().enumerate() {
                let at = LocationIx::from_position(position);
                for object in caches.iter().flat_map(BoundedCache::objects) {
                    let bytes = trial.sizes[object.namespace()].get(object.key()).as_u64();
                    // The contents belong to one instant, so time has no weight.
                    let weight = trial.key_weight(object.namespace(), object.key());
                    let tally = meters[object.namespace()].tally.bounded_cache(tier, at);
                    tally.entries += weight;
                    tally.bytes += weighted(bytes, weight);
                }
            }
        }
    }
}
