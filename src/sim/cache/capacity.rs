//! Capacity accounting and eviction for bounded caches.
//!
//! A capacity limit applies either to one namespace's tier or to a location, where all namespaces
//! compete for the space. Either way, each namespace stores its own entries.

use edgelag_base::{KeyId, LocationIx, NamespaceIx};
use edgelag_model::cache::{BoundedCache, CacheInput, EntryChange, LookupMode, Object, Tier};
use edgelag_model::case::{CacheGroup, Case, LimitedCaches, Namespace};

use super::tiers::served_location;
use super::{CacheHandler, Caches};
use crate::context::effect::Effect;
use crate::counters::weighted;
use crate::event::CacheId;
use crate::meter::Meter;
use crate::trace::StepKind;
use crate::trial::Trial;

/// Bounded caches, indexed by [`Tier`], location, and sub-cache. An unbounded location's slot is
/// empty or past the end of the vector.
type ByTier = [Vec<Vec<BoundedCache>>; Tier::ALL.len()];

/// Eviction state for every cache with a capacity limit.
pub(super) struct BoundedCaches {
    /// Caches shared by all namespaces at a location.
    shared: ByTier,
    /// Dedicated caches, indexed by namespace.
    per_namespace: Vec<ByTier>,
    /// A scratch buffer for eviction victims.
    evicted: Vec<Object>,
}

impl BoundedCaches {
    /// Creates the bounded caches serving the locations that match `is_included`. Returns `None` if
    /// the case has no capacity limits.
    pub(super) fn new(
        case: &Case,
        is_included: impl Fn(LocationIx) -> bool,
    ) -> Option<Box<BoundedCaches>> {
        let limits_local_caches = case
            .namespaces
            .iter()
            .any(|spec| spec.dedicated_limited_caches(Tier::Local).is_some());
        if !case.has_limited_caches() && !limits_local_caches {
            return None;
        }

        let mut bounded_caches = BoundedCaches {
            shared: ByTier::default(),
            per_namespace: case.namespaces.iter().map(|_| ByTier::default()).collect(),
            evicted: Vec::new(),
        };
        let locations = (0..case.locations.len()).map(LocationIx::from_position);
        for location in locations.filter(|&location| is_included(location)) {
            for (index, spec) in case.namespace_indices().zip(&case.namespaces) {
                bounded_caches.add(index, spec, Tier::Local, location);
                bounded_caches.add(index, spec, Tier::Edge, location);
                if let Some(upper) = &spec.upper {
                    bounded_caches.add(index, spec, Tier::Upper, upper.location_for(location));
                }
            }
        }
        Some(Box::new(bounded_caches))
    }

    /// Creates a tier's sub-caches at `host`, unless they are unbounded or already exist.
    fn add(&mut self, index: NamespaceIx, spec: &Namespace, tier: Tier, host: LocationIx) {
        let Some(LimitedCaches {
            count,
            capacity,
            is_shared,
            ..
        }) = spec.limited_caches(tier, host)
        else {
            return;
        };

        let owner = if is_shared {
            &mut self.shared
        } else {
            &mut self.per_namespace[index]
        };
        let by_location = &mut owner[tier as usize];
        if by_location.len() <= host.index() {
            by_location.resize_with(host.index() + 1, Vec::new);
        }
        by_location[host].resize_with(usize::from(count), || BoundedCache::new(capacity));
    }

    /// Returns a cache's eviction state, or `None` if the cache is unbounded.
    #[inline]
    fn get_mut(&mut self, spec: &Namespace, id: CacheId) -> Option<&mut BoundedCache> {
        self.sub_caches_mut(id.namespace, id.tier, id.host(spec))
            .get_mut(usize::from(id.sub_cache))
    }

    /// Returns a tier's bounded sub-caches at a location, whether shared or dedicated.
    #[inline]
    fn sub_caches_mut(
        &mut self,
        namespace: NamespaceIx,
        tier: Tier,
        at: LocationIx,
    ) -> &mut [BoundedCache] {
        [&mut self.shared, &mut self.per_namespace[namespace]]
            .into_iter()
            .filter_map(|owner| owner[tier as usize].get_mut(at.index()))
            .find(|caches| !caches.is_empty())
            .map_or(&mut [], Vec::as_mut_slice)
    }

    /// Clears a tier's eviction state at `location`.
    pub(super) fn clear_at(&mut self, namespace: NamespaceIx, tier: Tier, location: LocationIx) {
        for cache in self.sub_caches_mut(namespace, tier, location) {
            cache.clear();
        }
    }
}

impl CacheHandler<'_, '_> {
    /// Reports an access to the cache's eviction policy, if it has one.
    #[inline]
    pub(super) fn record_use(&mut self, cache: CacheId, key: KeyId) {
        if let Some(bounded_caches) = &mut self.shared.bounded
            && let Some(bounded) = bounded_caches.get_mut(self.tiers.spec, cache)
        {
            bounded.record_use(Object::new(cache.namespace, key));
        }
    }

    /// Updates space accounting after an entry changes, evicting entries as needed.
    pub(super) fn update_capacity(&mut self, cache: CacheId, key: KeyId, change: EntryChange) {
        let Some(bounded_caches) = &mut self.shared.bounded else {
            return;
        };
        let trial = self.context.trial;
        let object = Object::new(cache.namespace, key);

        let mut evicted = std::mem::take(&mut bounded_caches.evicted);
        let mut fits = true;
        if let Some(bounded) = bounded_caches.get_mut(self.tiers.spec, cache) {
            match change {
                EntryChange::Replaced | EntryChange::Expired => {}
                EntryChange::Removed => bounded.remove(object),
                // An entry that replaces an expired one goes through admission again.
                EntryChange::Inserted => {
                    bounded.remove(object);
                    let size = trial.sizes[cache.namespace].get(key);
                    let copies = trial.stratum_size(cache.namespace, key);
                    fits = bounded.store(object, size, copies, &mut evicted);
                }
            }
        }

        for victim in evicted.drain(..) {
            let owner = cache_id_in(trial.case, cache, victim.namespace());
            self.effects.emit(Effect::Evicted(owner, victim.key()));
        }
        bounded_caches.evicted = evicted;

        if !fits {
            self.apply(cache, key, CacheInput::Evicted);
        }
    }

    /// Removes an eviction victim from the cache and records the eviction.
    pub(crate) fn evict(&mut self, cache: CacheId, key: KeyId) {
        self.apply(cache, key, CacheInput::Evicted);

        let at = cache.host(self.tiers.spec);
        if cache.tier != Tier::Local && self.context.trial.case.measures(self.context.now()) {
            let weight = self.context.weight_now(cache.namespace, key);
            self.meter.counters.record(self.context.now(), |counters| {
                counters.bounded_cache(cache.tier as usize, at).evictions += weight;
            });
        }
        self.context
            .record_step(cache.namespace, key, || StepKind::Evicted {
                tier: cache.tier,
                at,
                sub_cache: cache.sub_cache,
            });
    }
}

/// Translates a shared cache's ID into the ID that `namespace` uses for it. `namespace` must have
/// entries in that cache.
fn cache_id_in(case: &Case, cache: CacheId, namespace: NamespaceIx) -> CacheId {
    if namespace == cache.namespace {
        return cache;
    }

    let host = cache.host(&case.namespaces[cache.namespace]);
    let location = served_by(&case.namespaces[namespace], cache.tier, host);
    CacheId {
        namespace,
        location,
        ..cache
    }
}

/// Returns a location served by the cache at `host`. A [`CacheId`] identifies a cache by a location
/// it serves rather than by its host.
fn served_by(spec: &Namespace, tier: Tier, host: LocationIx) -> LocationIx {
    CacheGroup::at(spec, tier, host)
        .and_then(|caches| served_location(spec, caches))
        .expect("a cache with entries serves somebody")
}

impl Caches<'_> {
    pub(crate) fn are_bounded(&self) -> bool {
        self.shared.bounded.is_some()
    }

    /// Prefetches lookup data for `keys`, since bounded caches rarely fit in the CPU cache. The
    /// tight loop lets the loads overlap (memory-level parallelism).
    pub(crate) fn prefetch(&mut self, id: CacheId, keys: impl Iterator<Item = KeyId>) {
        let tiers = &self.tiers[id.namespace];
        if let Some(bounded_caches) = &mut self.shared.bounded
            && let Some(bounded) = bounded_caches.get_mut(tiers.spec, id)
        {
            let cache = tiers.get(id);
            let mut checksum = 0;
            for key in keys {
                checksum ^= cache.prefetch(key) ^ bounded.prefetch(Object::new(id.namespace, key));
            }
            std::hint::black_box(checksum);
        }
    }

    /// Counts the servable entries in bounded edge and upper caches, then drops the eviction state.
    /// Call this at the end of a trial, or after simulating the reads for a group of locations.
    pub(crate) fn count_contents(&mut self, trial: &Trial, meters: &mut [Meter]) {
        let Some(bounded_caches) = self.shared.bounded.take() else {
            return;
        };

        let owners = std::iter::once(&bounded_caches.shared).chain(&bounded_caches.per_namespace);
        for (owner, tier) in owners.flat_map(|owner| [(owner, Tier::Edge), (owner, Tier::Upper)]) {
            for (position, caches) in owner[tier as usize].iter().enumerate() {
                let host = LocationIx::from_position(position);
                for (sub_cache, cache) in (0..).zip(caches) {
                    for object in cache.objects() {
                        let namespace = object.namespace();
                        let id = CacheId {
                            namespace,
                            tier,
                            location: served_by(&trial.case.namespaces[namespace], tier, host),
                            sub_cache,
                        };
                        self.count_if_live(trial, id, object.key(), &mut meters[id.namespace]);
                    }
                }
            }
        }
    }

    fn count_if_live(&self, trial: &Trial, id: CacheId, key: KeyId, meter: &mut Meter) {
        let end = trial.last_arrival_time(id.namespace);
        let decision = self.tiers[id.namespace]
            .get(id)
            .decide(key, LookupMode::Any, end);
        if decision.servable_response().is_none() {
            return;
        }

        // Occupancy is a point-in-time metric, so weight it by key only, not by time window.
        let weight = trial.key_weight(id.namespace, key);
        let host = id.host(&trial.case.namespaces[id.namespace]);
        let counters = meter.counters.total.bounded_cache(id.tier as usize, host);
        counters.entries += weight;
        counters.bytes += weighted(trial.sizes[id.namespace].get(key).as_u64(), weight);
    }
}
