//! The caches of a namespace, by location, tier and sub-cache.

use std::ops::Range;

use edgelag_base::{Freeing, KeyId, LocationIx, Time};
use edgelag_model::cache::{Cache, Snapshot, Tier, TierSpec};
use edgelag_model::case::{CacheGroup, Namespace};

use crate::event::{CacheId, FetchId};
use crate::group::{NamespaceState, Truth};
use crate::trial::Trial;
use crate::trial::streams::Purpose;

/// The slot of a location that is not simulated. It lies beyond all caches, so that reads need no
/// check of their own.
pub(super) const NOT_SIMULATED: u16 = u16::MAX;

/// The caches of each tier, by the number of the [`Tier`]. The sub-caches of a location are
/// adjacent.
pub(super) type TierCaches = [Vec<Cache<FetchId>>; 3];

impl<'a> NamespaceState<'a> {
    /// Restarts the simulation at these locations, with empty caches.
    pub(crate) fn enter(&mut self, trial: &Trial, locations: &[LocationIx]) {
        if let Truth::Past(commit_reader) = &mut self.truth {
            commit_reader.restart();
        }

        self.cache_slots.fill(NOT_SIMULATED);
        for (slot, &location) in locations.iter().enumerate() {
            self.cache_slots[location] = slot as u16;
        }

        // The lists never shrink, so that the caches keep their memory for later locations.
        for tier in [Tier::Local, Tier::Edge] {
            let needed = locations.len() * usize::from(self.sub_caches(tier));
            let caches = &mut self.caches[tier as usize];
            if caches.len() < needed {
                caches.resize_with(needed, Cache::default);
            }
        }

        for tier in Tier::ALL {
            clear_all(&mut self.caches[tier as usize]);
            for &location in locations {
                self.prepare_caches(trial, tier, location);
            }
        }
    }

    /// Tells the caches of a tier that serve a location whether to free expired entries, and gives
    /// them their random streams if entries have random times to live.
    fn prepare_caches(&mut self, trial: &Trial, tier: Tier, location: LocationIx) {
        let Some(rules) = self.spec.tier(tier) else {
            return;
        };
        let is_limited = match (tier, &self.spec.upper) {
            (Tier::Local, _) => rules.entries.is_some(),
            (Tier::Upper, Some(upper)) => {
                let at = upper.location_for(location);
                trial.case.limited_upper(at).is_some()
            }
            _ => trial.case.limited_edge(location).is_some(),
        };
        let freeing = if is_limited {
            Freeing::Never
        } else {
            trial.freeing
        };

        for sub_cache in 0..rules.sub_caches {
            let id = CacheId {
                namespace: self.index,
                tier,
                location,
                sub_cache,
            };
            if let Some((cache, _)) = self.cache_mut(id) {
                cache.freeing = freeing;
                if rules.ttl.is_random() {
                    cache.rng_stream = trial.cache_stream(id, Purpose::Ttl);
                }
            }
        }
    }

    /// Whether a location is simulated now.
    pub(crate) fn simulates(&self, location: LocationIx) -> bool {
        self.cache_slots[location] != NOT_SIMULATED
    }

    /// The number of caches that a tier has at one location; 0 if there is no such tier.
    #[inline]
    fn sub_caches(&self, tier: Tier) -> u16 {
        self.spec.tier(tier).map_or(0, |rules| rules.sub_caches)
    }

    /// Empties all caches. From now on, each keeps only the entry stored last. This suffices if
    /// keys are simulated one after another.
    pub(crate) fn keep_last_only(&mut self) {
        for cache in self.caches.iter_mut().flatten() {
            cache.keep_last_only();
        }
    }

    /// Empties the caches of a tier that are at a location.
    pub(crate) fn clear_caches_at(&mut self, tier: Tier, location: LocationIx) {
        if tier != Tier::Upper && !self.simulates(location) {
            return;
        }
        if let Some(group) = CacheGroup::at(self.spec, tier, location) {
            clear_all(self.caches_mut(group));
        }
    }

    /// The caches of a tier that serve a location; empty if there is no such tier.
    pub(crate) fn caches_serving(&self, tier: Tier, location: LocationIx) -> &[Cache<FetchId>] {
        let range = range_of(self.slot(tier, location), self.sub_caches(tier));
        &self.caches[tier as usize][range]
    }

    /// A cache and its rules; `None` if there is no such tier.
    #[inline]
    pub(crate) fn cache(&self, id: CacheId) -> Option<(&Cache<FetchId>, &'a TierSpec)> {
        let rules = self.spec.tier(id.tier)?;
        let index = self.index_of(id, rules);
        Some((&self.caches[id.tier as usize][index], rules))
    }

    /// As [`Self::cache`], to change it.
    #[inline]
    pub(crate) fn cache_mut(&mut self, id: CacheId) -> Option<(&mut Cache<FetchId>, &'a TierSpec)> {
        let rules = self.spec.tier(id.tier)?;
        let index = self.index_of(id, rules);
        Some((&mut self.caches[id.tier as usize][index], rules))
    }

    /// A cache of the tier that the reads of a location reach first.
    #[inline]
    pub(crate) fn first_cache(&self, location: LocationIx, sub_cache: u16) -> CacheId {
        CacheId {
            namespace: self.index,
            tier: self.spec.first_tier(),
            location,
            sub_cache,
        }
    }

    /// All sub-caches of a group.
    pub(crate) fn caches_mut(&mut self, group: CacheGroup) -> &mut [Cache<FetchId>] {
        let slot = match group {
            CacheGroup::Local(location) | CacheGroup::Edge(location) => self.cache_slots[location],
            CacheGroup::Upper(slot) => slot,
        };
        let range = range_of(slot, self.sub_caches(group.tier()));
        &mut self.caches[group.tier() as usize][range]
    }

    /// The value with which a cache would answer a read now, if it has one.
    pub(crate) fn cached(&self, id: CacheId, key: KeyId, now: Time) -> Option<Snapshot> {
        let (cache, rules) = self.cache(id)?;
        cache.look_up(key, now, rules).snapshot()
    }

    /// The place of a cache in the list of its tier.
    #[inline]
    fn index_of(&self, id: CacheId, rules: &TierSpec) -> usize {
        let slot = self.slot(id.tier, id.location);
        range_of(slot, rules.sub_caches).start + usize::from(id.sub_cache)
    }

    /// The place of the caches that serve a location, among the locations of their tier.
    #[inline]
    fn slot(&self, tier: Tier, location: LocationIx) -> u16 {
        match (tier, &self.spec.upper) {
            (Tier::Upper, Some(upper)) => upper.serving[location],
            _ => self.cache_slots[location],
        }
    }
}

/// The caches of a namespace before any location is simulated: only those of its upper tier.
pub(super) fn caches_without_locations(spec: &Namespace) -> TierCaches {
    let mut caches = TierCaches::default();
    if let Some(upper) = &spec.upper {
        let count = upper.at.len() * usize::from(upper.rules.sub_caches);
        caches[Tier::Upper as usize].resize_with(count, Cache::default);
    }
    caches
}

/// Where the sub-caches of the location with this slot lie in the list of their tier.
#[inline]
fn range_of(slot: u16, sub_caches: u16) -> Range<usize> {
    let start = usize::from(slot) * usize::from(sub_caches);
    start..start + usize::from(sub_caches)
}

fn clear_all(caches: &mut [Cache<FetchId>]) {
    for cache in caches {
        cache.clear();
    }
}
