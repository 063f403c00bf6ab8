//! What caches of limited capacity demand of a sample.
//!
//! The entry of a sampled key takes the room of all keys of its stratum (SHARDS: C. A. Waldspurger,
//! N. Park, A. Garthwaite, I. Ahmad, Efficient MRC construction with SHARDS, FAST 2015; here with
//! unequal rates of sampling). A cache then behaves as with all keys if many such entries fit into
//! it, and if thinned hits still keep the hot ones there.

use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::cache::{Capacity, CapacityLimit, EvictionSpec, Tier};
use edgelag_model::case::{CacheGroup, Case, KeyMix};

use crate::steady_state::requests_to_fill;
use crate::tuning::{MIN_ENTRIES_PER_QUEUE, TURNOVERS};

/// S3-FIFO keeps new entries in a queue with this share of the capacity.
const SMALL_QUEUE_FRACTION: f64 = 0.1;

/// The limited caches that the keys of each namespace pass.
pub(super) struct CacheCapacities<'a> {
    case: &'a Case,
    by_namespace: Vec<Vec<LimitedCache>>,
}

/// One of the equal sub-caches of a tier at a location, as one namespace uses it.
#[derive(Clone)]
struct LimitedCache {
    tier: Tier,
    capacity: Capacity,
    /// How many entries of mean size fit; at most the number of keys that share it.
    entries: f64,
    /// Operations per second at the locations that it serves, divided among the sub-caches: those
    /// of all namespaces that share it, and the gets of this one.
    total_request_rate: f64,
    namespace_get_rate: f64,
}

impl<'a> CacheCapacities<'a> {
    pub(super) fn new(case: &'a Case) -> CacheCapacities<'a> {
        let mut capacities = CacheCapacities {
            case,
            by_namespace: vec![Vec::new(); case.namespaces.len()],
        };
        let limits_local_caches = case
            .namespaces
            .iter()
            .any(|namespace| namespace.dedicated_limited_caches(Tier::Local).is_some());
        if !case.has_limited_caches() && !limits_local_caches {
            return capacities;
        }

        let loads = Loads::new(case);
        for at in (0..case.locations.len()).map(LocationIx::from_position) {
            for tier in [Tier::Local, Tier::Edge, Tier::Upper] {
                capacities.add_caches(&loads, tier, at);
            }
        }
        capacities
    }

    /// Adds the caches of a tier at a location to each namespace that uses them, if they are
    /// limited.
    fn add_caches(&mut self, loads: &Loads, tier: Tier, at: LocationIx) {
        let case = self.case;
        let namespace_loads: Vec<Load> = (0..case.namespaces.len())
            .map(|position| loads.served_by(case, position, tier, at))
            .collect();
        let total_rate: f64 = namespace_loads.iter().map(|load| load.operations).sum();

        for (position, load) in namespace_loads.into_iter().enumerate() {
            if load.operations > 0.0
                && let Some(caches) = case.namespaces[position].limited_caches(tier, at)
            {
                let operations = if caches.is_shared {
                    total_rate
                } else {
                    load.operations
                };
                self.by_namespace[position].push(LimitedCache {
                    tier,
                    capacity: caches.capacity,
                    entries: caches.entries,
                    total_request_rate: operations / f64::from(caches.count),
                    namespace_get_rate: load.gets / f64::from(caches.count),
                });
            }
        }
    }

    /// The greatest number of keys of a namespace for which one may stand in its caches; at least
    /// 1, and `u32::MAX` if they have no limit.
    pub(super) fn widest_stratum(&self, namespace: NamespaceIx) -> u32 {
        let caches = &self.by_namespace[namespace];
        if caches.is_empty() {
            return u32::MAX;
        }

        // Large values take most of the room, so they count most.
        let size = self.case.namespaces[namespace]
            .catalog
            .length_biased_mean_size();
        let mut widest = f64::INFINITY;
        for cache in caches {
            let entries = match cache.capacity.limit {
                CapacityLimit::Entries(entries) => entries as f64,
                CapacityLimit::Bytes(bytes) => bytes as f64 / size.max(1.0),
            };
            widest = widest.min(entries * cache.probation_fraction() / MIN_ENTRIES_PER_QUEUE);
        }
        (widest as u32).max(1)
    }

    /// The shortest time in seconds within which a hit must follow the last one, so that a cache of
    /// the first tier does not evict the entry before it expires; infinite if hits do not matter.
    pub(super) fn max_idle_seconds(&self, index: NamespaceIx) -> f64 {
        let namespace = &self.case.namespaces[index];
        let Some(rules) = namespace.first_tier_spec() else {
            return f64::INFINITY;
        };
        let lifetime = rules.lifetimes().max_served_on_error();

        let mut shortest = f64::INFINITY;
        for cache in &self.by_namespace[index] {
            if cache.tier != namespace.first_tier() {
                continue;
            }

            // At worst, each request brings a new entry.
            let requests = cache.total_request_rate * self.case.max_peak_factor();
            let residence_time = cache.entries * cache.probation_fraction() / requests;
            let seconds = match cache.capacity.eviction {
                EvictionSpec::Fifo => f64::INFINITY,
                EvictionSpec::Lru if residence_time > lifetime.as_secs_f64() => f64::INFINITY,
                EvictionSpec::Lru | EvictionSpec::S3Fifo => residence_time,
                // The next miss can evict a new entry. Such a case is not sampled.
                EvictionSpec::Sieve | EvictionSpec::Lfu => 0.0,
            };
            shortest = shortest.min(seconds);
        }
        shortest
    }

    /// Whether the edge caches and upper caches replace their contents within this time, so that
    /// they are as full as in a long run.
    pub(super) fn fill_within(&self, time: Duration) -> bool {
        for (position, caches) in self.by_namespace.iter().enumerate() {
            let index = NamespaceIx::from_position(position);
            let key_count = self.case.namespaces[index].catalog.count() as f64;
            let shared_caches = caches.iter().filter(|cache| cache.tier != Tier::Local);
            let Some(entries) = shared_caches
                .clone()
                .map(|cache| cache.entries)
                .reduce(f64::max)
            else {
                continue;
            };

            let keys = KeyMix::for_reads(self.case, index);
            let requests = TURNOVERS * requests_to_fill(entries, &keys, key_count);
            let get_rates = shared_caches.map(|cache| cache.namespace_get_rate);
            if get_rates.fold(f64::INFINITY, f64::min) * time.as_secs_f64() < requests {
                return false;
            }
        }
        true
    }
}

impl LimitedCache {
    /// The share of the capacity that a new entry passes before it can be evicted.
    fn probation_fraction(&self) -> f64 {
        match self.capacity.eviction {
            EvictionSpec::S3Fifo | EvictionSpec::Sieve | EvictionSpec::Lfu => SMALL_QUEUE_FRACTION,
            EvictionSpec::Fifo | EvictionSpec::Lru => 1.0,
        }
    }
}

/// By namespace and location.
struct Loads(Vec<Vec<Load>>);

/// Mean rates per second.
#[derive(Clone, Copy, Default)]
struct Load {
    operations: f64,
    gets: f64,
}

impl Loads {
    fn new(case: &Case) -> Loads {
        let mut rates = vec![vec![Load::default(); case.locations.len()]; case.namespaces.len()];
        for clients in &case.client_groups {
            for stream in &clients.streams {
                let rates = &mut rates[clients.namespace][stream.location];
                rates.operations += stream.per_second;
                rates.gets += stream.gets_per_second();
            }
        }
        Loads(rates)
    }

    /// The traffic of the namespace at this position that can reach its caches of a tier at `at`.
    fn served_by(&self, case: &Case, position: usize, tier: Tier, at: LocationIx) -> Load {
        let namespace = &case.namespaces[position];
        let Some(caches) = CacheGroup::at(namespace, tier, at) else {
            return Load::default();
        };
        if tier != Tier::Upper {
            return self.0[position][at];
        }

        let mut sum = Load::default();
        for (location, rates) in self.0[position].iter().enumerate() {
            if caches.serves(namespace, LocationIx::from_position(location)) {
                sum.operations += rates.operations;
                sum.gets += rates.gets;
            }
        }
        sum
    }
}
