//! Predicts the hit ratio of edge caches that evict entries before they expire, using Che's
//! approximation.
//!
//! In a large cache, an entry is evicted a nearly constant *characteristic time* t after its last
//! read (LRU) or its fetch (FIFO). Solving for the t at which expected occupancy equals capacity
//! gives each key's hit ratio.

use edgelag_base::math::exp;
use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::cache::{CapacityLimit, EvictionSpec, Tier};
use edgelag_model::case::{Case, MetricKey};
use edgelag_model::station::ServerRole;
use edgelag_plan::TURNOVERS;

use super::cycles::{Cycle, EdgeCaches};
use super::{Expected, Formula};

const LRU: Formula = Formula {
    expression: "≈ (1 − e^(−λt)) / (1 + λD e^(−λt))",
    symbols: "for each key and location: λ reads per second, D the fetch latency; t such \
              that the sum over the keys is the number of entries",
    source: "H. Che, Y. Tung, Z. Wang, Hierarchical Web caching systems, IEEE JSAC 20(7), 2002; \
             extended with fetch latency",
};
const FIFO: Formula = Formula {
    expression: "≈ λt / (1 + λ(D + t))",
    source: "V. Martina, M. Garetto, E. Leonardi, A unified approach to the performance analysis \
             of caching systems, INFOCOM 2014; extended with fetch latency",
    ..LRU
};
/// The smallest cache whose characteristic time is stable enough for Che's approximation.
const MIN_ENTRIES: f64 = 100.0;

/// Predicts the hit ratio for namespace `index`. Returns `None` if Che's approximation doesn't
/// apply.
pub(super) fn expected(case: &Case, index: NamespaceIx) -> Option<Expected> {
    let caches = EdgeCaches::new(case, index)?;
    let starts_at = case.plan.namespaces[index].starts_at;
    let entries_expire = caches.tier.ttl.mean < case.plan.duration.since(starts_at);
    if entries_expire || caches.tier.purge.is_some() || !caches.clients.read_backs().is_empty() {
        return None;
    }

    let warmup = case.plan.warmup.since(starts_at).as_secs_f64();
    let mut common_eviction = None;
    let mut reads = 0.0;
    let mut hits = 0.0;
    for readers in caches.clients.readers() {
        let EntryLimit { eviction, entries } = capacity_at(case, index, readers.location)?;
        if common_eviction.is_some_and(|common| common != eviction) {
            return None;
        }
        common_eviction = Some(eviction);

        let cycles = caches.cycles_at(readers.location, readers.reads);
        let lifetime = eviction.characteristic_time(&cycles, entries)?;
        if warmup < TURNOVERS * lifetime {
            return None;
        }

        reads += readers.reads;
        hits += eviction.hits_per_second(&cycles, lifetime);
    }

    let formula = common_eviction.map_or(LRU, Eviction::formula);
    Some(Expected::new(
        caches.namespace,
        MetricKey::HIT_RATIO,
        hits / reads,
        formula,
    ))
}

/// The edge cache capacity and eviction policy at one location.
struct EntryLimit {
    eviction: Eviction,
    /// The combined capacity of the location's caches.
    entries: f64,
}

/// Returns the edge cache capacity at `location`. Returns `None` unless the caches use LRU or FIFO,
/// serve a single namespace, and have an entry-count limit of at least `MIN_ENTRIES`.
fn capacity_at(case: &Case, index: NamespaceIx, location: LocationIx) -> Option<EntryLimit> {
    let caches = case.namespaces[index].limited_caches(Tier::Edge, location)?;
    let eviction = match caches.capacity.eviction {
        EvictionSpec::Lru => Eviction::Lru,
        EvictionSpec::Fifo => Eviction::Fifo,
        _ => return None,
    };

    let limits_entries = matches!(caches.capacity.limit, CapacityLimit::Entries(_));
    let has_other_namespaces =
        caches.is_shared && case.namespaces_by_host(ServerRole::Edge)[location].len() > 1;
    if !limits_entries || has_other_namespaces || caches.entries < MIN_ENTRIES {
        return None;
    }

    Some(EntryLimit {
        eviction,
        entries: caches.entries * f64::from(caches.count),
    })
}

/// An eviction policy with a known hit ratio formula.
#[derive(Clone, Copy, PartialEq)]
enum Eviction {
    Lru,
    Fifo,
}

/// One key's cache occupancy for a given characteristic time.
struct Occupancy {
    /// The fraction of time that the key is cached.
    fraction: f64,
    /// The derivative of `fraction` with respect to the characteristic time.
    slope: f64,
}

impl Eviction {
    fn formula(self) -> Formula {
        match self {
            Eviction::Lru => LRU,
            Eviction::Fifo => FIFO,
        }
    }

    fn hits_per_second(self, cycles: &[Cycle], lifetime: f64) -> f64 {
        cycles
            .iter()
            .map(|cycle| cycle.count * cycle.read_rate * self.occupancy(cycle, lifetime).fraction)
            .sum()
    }

    fn occupancy(self, cycle: &Cycle, lifetime: f64) -> Occupancy {
        let reads = cycle.read_rate;
        let reads_during_fetch = reads * cycle.fetch.duration();

        match self {
            Eviction::Lru => {
                let idle_probability = exp(-reads * lifetime);
                let divisor = 1.0 + reads_during_fetch * idle_probability;
                Occupancy {
                    fraction: (1.0 - idle_probability) / divisor,
                    slope: reads * idle_probability * (1.0 + reads_during_fetch)
                        / (divisor * divisor),
                }
            }
            Eviction::Fifo => {
                let divisor = 1.0 + reads_during_fetch + reads * lifetime;
                Occupancy {
                    fraction: reads * lifetime / divisor,
                    slope: reads * (1.0 + reads_during_fetch) / (divisor * divisor),
                }
            }
        }
    }

    /// Solves for the characteristic time, in seconds, at a capacity of `entries`, using Newton's
    /// method. Returns `None` if every key fits or the iteration doesn't converge.
    fn characteristic_time(self, cycles: &[Cycle], entries: f64) -> Option<f64> {
        const MAX_STEPS: u32 = 100;
        const RELATIVE_TOLERANCE: f64 = 1e-12;

        let keys: f64 = cycles.iter().map(|cycle| cycle.count).sum();
        if entries >= keys {
            return None;
        }

        let reads: f64 = cycles
            .iter()
            .map(|cycle| cycle.count * cycle.read_rate)
            .sum();
        let mut lifetime = entries / reads;
        for _ in 0..MAX_STEPS {
            let mut cached_entries = 0.0;
            let mut slope = 0.0;
            for cycle in cycles {
                let occupancy = self.occupancy(cycle, lifetime);
                cached_entries += cycle.count * occupancy.fraction;
                slope += cycle.count * occupancy.slope;
            }

            let next = (lifetime + (entries - cached_entries) / slope)
                .clamp(lifetime / 2.0, lifetime * 2.0);
            if (next / lifetime - 1.0).abs() < RELATIVE_TOLERANCE {
                return Some(next);
            }
            lifetime = next;
        }
        None
    }
}
