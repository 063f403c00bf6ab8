//! Limits sampling so that bounded caches still evict realistically.
//!
//! A sampled key's entry takes up the space of its whole stratum: if each key represents 100 keys,
//! a 50,000-entry cache holds only 500. The cache still behaves like the real one as long as many
//! such entries fit and thinning leaves enough hits to keep hot entries resident.
//!
//! This is SHARDS with nonuniform sampling rates (C. A. Waldspurger, N. Park, A. Garthwaite, I.
//! Ahmad, Efficient MRC construction with SHARDS, FAST 2015).

use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::cache::{Capacity, CapacityLimit, EvictionSpec, Tier};
use edgelag_model::case::{CacheGroup, Case};

use crate::key_mix::KeyMix;
use crate::steady_state::requests_to_fill;
use crate::tuning::{MIN_ENTRIES_PER_QUEUE, TURNOVERS};

/// The fraction of capacity that S3-FIFO gives to its small queue, where new entries start.
const SMALL_QUEUE_FRACTION: f64 = 0.1;

/// The bounded caches on each namespace's read path.
pub(super) struct CacheCapacities<'a> {
    case: &'a Case,
    by_namespace: Vec<Vec<LimitedCache>>,
}

/// One namespace's view of a bounded sub-cache. All sub-caches for a given tier and location are
/// identical.
#[derive(Clone)]
struct LimitedCache {
    tier: Tier,
    capacity: Capacity,
    /// The capacity in average-sized entries, capped at the number of keys that share the cache.
    entries: f64,
    /// Operations per second that can reach one sub-cache, summed over the locations it serves and
    /// the namespaces that share it.
    total_request_rate: f64,
    /// Like `total_request_rate`, but counts only this namespace's gets.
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

    /// Records the bounded caches for `tier` at location `at` under each namespace that uses them.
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

    /// Returns the maximum number of keys that one sampled key may represent in a namespace's
    /// caches. The result is at least 1, and `u32::MAX` if the caches are unbounded.
    pub(super) fn widest_stratum(&self, namespace: NamespaceIx) -> u32 {
        let caches = &self.by_namespace[namespace];
        if caches.is_empty() {
            return u32::MAX;
        }

        // Use the size-biased mean, since large values take up most of the space.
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

    /// Returns how long an entry can go without a hit before a first-tier cache may evict it ahead
    /// of its expiration. Returns infinity if hits don't affect eviction.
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

            // Assume the worst case, where every request inserts a new entry.
            let requests = cache.total_request_rate * self.case.max_peak_factor();
            let residence_time = cache.entries * cache.probation_fraction() / requests;
            let seconds = match cache.capacity.eviction {
                EvictionSpec::Fifo => f64::INFINITY,
                EvictionSpec::Lru if residence_time > lifetime.as_secs_f64() => f64::INFINITY,
                EvictionSpec::Lru | EvictionSpec::S3Fifo => residence_time,
                // These policies can evict even a brand-new entry on the next miss. Cases that use
                // them aren't sampled.
                EvictionSpec::Sieve | EvictionSpec::Lfu => 0.0,
            };
            shortest = shortest.min(seconds);
        }
        shortest
    }

    /// Returns true if the edge and upper caches turn over often enough within `time` to reach
    /// steady-state occupancy.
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
    /// Returns the fraction of capacity used as a probationary queue, which new entries pass
    /// through before they can be evicted.
    fn probation_fraction(&self) -> f64 {
        match self.capacity.eviction {
            EvictionSpec::S3Fifo | EvictionSpec::Sieve | EvictionSpec::Lfu => SMALL_QUEUE_FRACTION,
            EvictionSpec::Fifo | EvictionSpec::Lru => 1.0,
        }
    }
}

/// Client request rates, indexed by namespace and then by location.
struct Loads(Vec<Vec<Load>>);

/// Mean request rates, per second.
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

    /// Returns the traffic that can reach the `tier` caches at location `at`, for the namespace
    /// with index `position`.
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
