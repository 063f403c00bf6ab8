//! How densely the items of each rank are sampled.
//!
//! The variance of a total is least for a given work if an item is drawn with a chance in
//! proportion to its standard deviation, divided by the root of its work (optimum allocation:
//! W. G. Cochran, Sampling techniques, 3rd ed., 1977, section 5.5). Both are estimated roughly. A
//! wrong estimate costs time or precision, and causes no bias.

use std::collections::BTreeSet;
use std::ops::Range;

use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::case::{
    Band, Case, Chooser, ItemStrata, Population, Ranking, Sample, SampledNamespace,
};
use edgelag_model::station::ServiceKind;

use super::capacities::Capacities;
use super::demand::{Demands, Group, OrderedDemands, Rates};
use super::periods::Schedule;
use crate::tuning::{
    IMPORTANCE_OF_WRITES, MIN_STRATA, READS_OF_AN_ENTRY, READS_TO_STAY_CACHED, SHARE_OF_A_HOT_KEY,
    SHARE_OF_ALL_KEYS, SHARED_VARIANCE, WORK_OF_A_FETCH,
};

/// The bands of all items with their work, for one schedule.
pub(super) struct Allocation {
    namespaces: Vec<SampledNamespace>,
    groups: Vec<RatedGroup>,
}

struct RatedGroup {
    item_count: u32,
    rankings: Vec<RatedRanking>,
}

struct RatedRanking {
    shuffled_by: Option<Chooser>,
    bands: Vec<RatedBand>,
}

struct RatedBand {
    ranks: Range<u32>,
    /// The limit of the width of its strata.
    widest: u32,
    /// The work that one of its items causes in a trial, in operations.
    work: f64,
    /// The chance of an item to be drawn is this number times the *density* of the sample.
    merit: f64,
}

/// What the work for a key depends on, besides its rates.
struct Store {
    /// The number of caches of the first tier.
    caches: f64,
    /// The time for which they keep an entry, in seconds; 0 without caches.
    lifetime: f64,
    is_purged: bool,
    work_of_a_write: f64,
    /// The error of one write counts as that of this many reads.
    worth_of_a_write: f64,
}

impl Allocation {
    /// Rates all bands for trials of about this many `operations`.
    pub(super) fn new(
        case: &Case,
        demands: &Demands,
        capacities: &Capacities,
        schedule: &Schedule,
        operations: f64,
        has_busy_queues: bool,
    ) -> Allocation {
        let stores = Store::from_case(case, schedule);

        let item_counts = demands
            .group_of
            .iter()
            .map(|&it| f64::from(demands.groups[it].item_count));
        let share_of_a_key = SHARE_OF_A_HOT_KEY.max(SHARE_OF_ALL_KEYS / item_counts.sum::<f64>());
        let affordable_reads = share_of_a_key * operations / schedule.simulated_seconds;

        let rate: f64 = case
            .populations
            .iter()
            .map(Population::operations_per_second)
            .sum();
        let mean_weight = (WORK_OF_A_FETCH * rate * schedule.simulated_seconds / operations) as u32;

        let mut namespaces = Vec::new();
        let mut widest = vec![u32::MAX; demands.groups.len()];
        for (position, store) in stores.iter().enumerate() {
            let index = NamespaceIx::from_position(position);
            let items = demands.group_of[index];
            let item_count = demands.groups[items].item_count;
            widest[items] = widest[items].min(widest_stratum(capacities, index, item_count));

            if case.needs_every_key(index) {
                widest[items] = 1;
            }

            let least = least_reads_per_second(case, capacities, index);
            namespaces.push(SampledNamespace {
                items,
                keys_per_item: case.namespaces[index].catalog.count() as u32 / item_count,
                thinned_reads: affordable_reads.max(store.least_thinned_reads(least)),
                max_thinning: if has_busy_queues && queues_every_read(case, index) {
                    mean_weight.max(1)
                } else {
                    u32::MAX
                },
                least_reads_of_a_cache: least,
            });
        }

        let cost_of_item = |demands: &OrderedDemands, rank| {
            let mut cost = ItemCost::DRAWING;
            for (index, rates) in demands.rates_at(rank) {
                cost.add(&stores[index], &namespaces[index], rates, schedule);
            }
            cost
        };
        let mut groups = Vec::new();
        for (group, widest) in demands.groups.iter().zip(widest) {
            groups.push(RatedGroup::new(group, widest, cost_of_item));
        }
        Allocation { namespaces, groups }
    }

    /// The work of a trial with the coarsest sample, in operations.
    pub(super) fn least_work(&self) -> f64 {
        self.work_at(0.0)
    }

    /// The work of a trial with a sample of this density, in operations.
    pub(super) fn work_at(&self, density: f64) -> f64 {
        let mut work = 0.0;
        for ranking in self.groups.iter().flat_map(|group| &group.rankings) {
            for band in &ranking.bands {
                work += f64::from(band.at(density).strata_count()) * band.work;
            }
        }
        work
    }

    /// The greatest density whose work is at most `operations`; about 0 if there is none.
    pub(super) fn density_for(&self, operations: f64) -> f64 {
        // Bisection of the logarithm, to a precision of 0.01%.
        const STEPS: u32 = 20;
        let mut low = 1e-18;
        let mut high = 1e18;
        for _ in 0..STEPS {
            let middle = f64::sqrt(low * high);
            if self.work_at(middle) <= operations {
                low = middle;
            } else {
                high = middle;
            }
        }
        low
    }

    /// The strata of each group of namespaces.
    pub(super) fn strata_at(&self, density: f64) -> Vec<ItemStrata> {
        let ranking_of = |rated: &RatedRanking| Ranking {
            shuffled_by: rated.shuffled_by,
            bands: rated.bands.iter().map(|band| band.at(density)).collect(),
        };

        let mut strata = Vec::new();
        for group in &self.groups {
            strata.push(ItemStrata {
                count: group.item_count,
                rankings: group.rankings.iter().map(ranking_of).collect(),
            });
        }
        strata
    }

    pub(super) fn into_namespaces(self) -> Vec<SampledNamespace> {
        self.namespaces
    }
}

impl RatedGroup {
    /// Rates each band by the item in its middle. No stratum has more than `widest` items.
    fn new(
        group: &Group,
        widest: u32,
        cost_of_item: impl Fn(&OrderedDemands, u32) -> ItemCost,
    ) -> RatedGroup {
        // Each namespace has its own thresholds, so a quiet one needs the same relative precision.
        let importance = 1.0 / group.total_rate().max(f64::MIN_POSITIVE);

        let mut rankings = Vec::new();
        for shuffled_by in group.orders() {
            let demands = group.in_order(shuffled_by);
            let mut bands = Vec::new();
            for &[start, end] in group.steps_of_popularity(shuffled_by).array_windows() {
                let cost = cost_of_item(&demands, u32::midpoint(start, end - 1));
                bands.push(RatedBand {
                    ranks: start..end,
                    widest: widest.min(end - start),
                    work: cost.work,
                    merit: importance * (cost.variance / cost.work).sqrt(),
                });
            }
            rankings.push(RatedRanking { shuffled_by, bands });
        }

        RatedGroup {
            item_count: group.item_count,
            rankings,
        }
    }
}

impl RatedBand {
    fn at(&self, density: f64) -> Band {
        // `as` saturates, so a chance of 0 gives the widest strata.
        let width = (1.0 / (density * self.merit)).round() as u32;
        Band {
            ranks: self.ranks.clone(),
            width: width.clamp(1, self.widest),
        }
    }
}

/// What one item adds to a trial.
struct ItemCost {
    /// In operations.
    work: f64,
    /// The variance of its counts per second.
    variance: f64,
}

impl ItemCost {
    /// The cost of an item that is never used.
    const DRAWING: ItemCost = ItemCost {
        work: 1.0,
        variance: 0.0,
    };

    /// Adds its operations in one namespace.
    fn add(&mut self, store: &Store, sampled: &SampledNamespace, rates: Rates, time: &Schedule) {
        let total = rates.total();
        if total == 0.0 {
            return;
        }

        let fetches = store.fetches_per_second(rates);
        let thinned = rates
            .thinnable_reads
            .min(sampled.thinned_reads + fetches)
            .max(rates.thinnable_reads / f64::from(sampled.max_thinning));
        let reads = thinned + rates.other_reads;
        let work_of_reads = if store.caches > 0.0 {
            reads + WORK_OF_A_FETCH * fetches
        } else {
            WORK_OF_A_FETCH * reads
        };

        let of_gap = |seconds: &f64| (seconds * rates.writes).min(Sample::WRITES_OF_A_GAP as f64);
        let last_writes: f64 = time.gaps.iter().map(of_gap).sum();
        let boost = time
            .rare_writes
            .map_or(1.0, |it| it.boost(rates.writes, 1.0));
        let writes = boost * rates.writes * time.simulated_seconds + last_writes;
        self.work += work_of_reads * time.simulated_seconds + writes * store.work_of_a_write;

        let independent = 1.0 / (reads + rates.writes);
        self.variance += total * total * (independent + SHARED_VARIANCE * store.lifetime);
        self.variance += rates.writes * store.worth_of_a_write.powi(2);
    }
}

impl Store {
    fn from_case(case: &Case, schedule: &Schedule) -> Vec<Store> {
        let mut stores = Vec::new();
        for (position, namespace) in case.namespaces.iter().enumerate() {
            let mut locations: BTreeSet<LocationIx> = BTreeSet::new();
            let mut reads = 0.0;
            let mut writes = 0.0;
            for clients in case.clients(NamespaceIx::from_position(position)) {
                locations.extend(&clients.at);
                reads += clients.reads_per_second();
                writes += clients.writes_per_second();
            }

            let locations = locations.len() as f64;
            let mut store = Store {
                caches: 0.0,
                lifetime: 0.0,
                is_purged: namespace.tiers().any(|tier| tier.purge.is_some()),
                work_of_a_write: 1.0 + f64::from(namespace.placement.count()),
                worth_of_a_write: 0.0,
            };
            if writes > 0.0 {
                store.worth_of_a_write = IMPORTANCE_OF_WRITES * reads / writes;
            }
            if store.is_purged {
                store.work_of_a_write += locations;
            }
            if let Some(rules) = namespace.first_rules() {
                let lifetime = rules.lifetimes().mean_until_renewal().as_secs_f64();
                store.caches = locations * f64::from(rules.sub_caches);
                store.lifetime = lifetime.min(schedule.simulated_seconds);
            }
            stores.push(store);
        }
        stores
    }

    /// The fetches of a key by all caches. Each has one in a cycle, which consists of the life of
    /// an entry and the wait for the next read.
    fn fetches_per_second(&self, rates: Rates) -> f64 {
        if self.caches == 0.0 || rates.reads() == 0.0 {
            return 0.0;
        }

        let mut lifetime = self.lifetime;
        if self.is_purged {
            lifetime = lifetime.min(1.0 / rates.writes);
        }
        1.0 / (lifetime / self.caches + 1.0 / rates.reads())
    }

    /// The rate below which thinning the reads of a key would not pay, or not be true.
    fn least_thinned_reads(&self, least_of_a_cache: f64) -> f64 {
        if self.caches == 0.0 {
            return 0.0;
        }
        self.caches * (READS_OF_AN_ENTRY / self.lifetime).max(least_of_a_cache)
    }
}

/// The greatest number of items for which one may stand in a namespace.
fn widest_stratum(capacities: &Capacities, namespace: NamespaceIx, item_count: u32) -> u32 {
    (item_count / MIN_STRATA).clamp(1, capacities.widest_stratum(namespace))
}

/// See [`SampledNamespace::least_reads_of_a_cache`].
fn least_reads_per_second(case: &Case, capacities: &Capacities, namespace: NamespaceIx) -> f64 {
    let rules = case.namespaces[namespace].first_rules();
    let sliding_ttl = rules.and_then(|rules| rules.lifetimes().max_idle);
    let until_idle = sliding_ttl.map_or(f64::INFINITY, Duration::as_secs_f64);
    READS_TO_STAY_CACHED / until_idle.min(capacities.seconds_to_use(namespace))
}

/// Returns true if even the reads that thinning skips would queue.
fn queues_every_read(case: &Case, index: NamespaceIx) -> bool {
    case.limited_stations().any(|(station, _)| {
        let station = &case.stations[station];
        station.serves(index)
            && (!case.namespaces[index].has_caches()
                || station.service.of(ServiceKind::Hit).is_some())
    })
}
