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
    Band, Case, ClientGroup, ItemStrata, KeyChooser, Ranking, SampledNamespace, SamplingPlan,
};
use edgelag_model::station::ServiceKind;

use super::access_rates::{ItemTraffic, NamespaceGroup, RankedTraffic, Rates};
use super::capacities::CacheCapacities;
use super::periods::Schedule;
use crate::tuning::{
    ALL_KEYS_FRACTION, FETCH_COST, HOT_KEY_FRACTION, MIN_READS_PER_ENTRY, MIN_STRATA,
    READS_TO_STAY_CACHED, SHARED_VARIANCE, WRITE_ERROR_WEIGHT,
};

/// The bands of all items with their work, for one schedule.
pub(super) struct Allocation {
    namespaces: Vec<SampledNamespace>,
    groups: Vec<ScoredGroup>,
}

struct ScoredGroup {
    item_count: u32,
    rankings: Vec<ScoredRanking>,
}

struct ScoredRanking {
    shuffled_by: Option<KeyChooser>,
    bands: Vec<ScoredBand>,
}

struct ScoredBand {
    ranks: Range<u32>,
    /// The limit of the width of its strata.
    max_width: u32,
    /// The work that one of its items causes in a trial, in operations.
    work: f64,
    /// The chance of an item to be drawn is this number times the *density* of the sample.
    score: f64,
}

/// What the work for a key depends on, besides its rates.
struct CostModel {
    /// The number of caches of the first tier.
    caches: f64,
    /// The time for which they keep an entry, in seconds; 0 without caches.
    lifetime: f64,
    is_purged: bool,
    work_per_write: f64,
    /// The error of one write counts as that of this many reads.
    write_importance: f64,
}

impl Allocation {
    /// Rates all bands for trials of about this many `operations`.
    pub(super) fn new(
        case: &Case,
        traffic: &ItemTraffic,
        capacities: &CacheCapacities,
        schedule: &Schedule,
        operations: f64,
        has_busy_queues: bool,
    ) -> Allocation {
        let models = CostModel::from_case(case, schedule);

        let item_counts = traffic
            .group_indices
            .iter()
            .map(|&group| f64::from(traffic.groups[group].item_count));
        let key_budget_fraction =
            HOT_KEY_FRACTION.max(ALL_KEYS_FRACTION / item_counts.sum::<f64>());
        let affordable_reads = key_budget_fraction * operations / schedule.simulated_seconds;

        let rate: f64 = case
            .client_groups
            .iter()
            .map(ClientGroup::operations_per_second)
            .sum();
        let mean_weight = (FETCH_COST * rate * schedule.simulated_seconds / operations) as u32;

        let mut namespaces = Vec::new();
        let mut max_widths = vec![u32::MAX; traffic.groups.len()];
        for (position, model) in models.iter().enumerate() {
            let index = NamespaceIx::from_position(position);
            let items = traffic.group_indices[index];
            let item_count = traffic.groups[items].item_count;
            max_widths[items] =
                max_widths[items].min(max_stratum_width(capacities, index, item_count));

            if case.needs_every_key(index) {
                max_widths[items] = 1;
            }

            let min_read_rate = min_cache_read_rate(case, capacities, index);
            namespaces.push(SampledNamespace {
                strata_index: items,
                keys_per_item: case.namespaces[index].catalog.count() as u32 / item_count,
                thinned_read_rate: affordable_reads.max(model.min_thinned_rate(min_read_rate)),
                max_thinning: if has_busy_queues && queues_every_read(case, index) {
                    mean_weight.max(1)
                } else {
                    u32::MAX
                },
                min_cache_read_rate: min_read_rate,
            });
        }

        let item_cost = |traffic: &RankedTraffic, rank| {
            let mut cost = ItemCost::OVERHEAD;
            for (index, rates) in traffic.rates_at(rank) {
                cost.add(&models[index], &namespaces[index], rates, schedule);
            }
            cost
        };
        let mut groups = Vec::new();
        for (group, max_width) in traffic.groups.iter().zip(max_widths) {
            groups.push(ScoredGroup::new(group, max_width, item_cost));
        }
        Allocation { namespaces, groups }
    }

    /// The work of a trial with the coarsest sample, in operations.
    pub(super) fn min_work(&self) -> f64 {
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
        let to_ranking = |scored: &ScoredRanking| Ranking {
            shuffled_by: scored.shuffled_by,
            bands: scored.bands.iter().map(|band| band.at(density)).collect(),
        };

        let mut strata = Vec::new();
        for group in &self.groups {
            strata.push(ItemStrata {
                count: group.item_count,
                rankings: group.rankings.iter().map(to_ranking).collect(),
            });
        }
        strata
    }

    pub(super) fn into_namespaces(self) -> Vec<SampledNamespace> {
        self.namespaces
    }
}

impl ScoredGroup {
    /// Rates each band by the item in its middle. No stratum has more than `widest` items.
    fn new(
        group: &NamespaceGroup,
        max_width: u32,
        item_cost: impl Fn(&RankedTraffic, u32) -> ItemCost,
    ) -> ScoredGroup {
        // Each namespace has its own thresholds, so a quiet one needs the same relative precision.
        let importance = 1.0 / group.total_rate().max(f64::MIN_POSITIVE);

        let mut rankings = Vec::new();
        for shuffled_by in group.orders() {
            let traffic = group.in_order(shuffled_by);
            let mut bands = Vec::new();
            for &[start, end] in group.popularity_breakpoints(shuffled_by).array_windows() {
                let cost = item_cost(&traffic, u32::midpoint(start, end - 1));
                bands.push(ScoredBand {
                    ranks: start..end,
                    max_width: max_width.min(end - start),
                    work: cost.work,
                    score: importance * (cost.variance / cost.work).sqrt(),
                });
            }
            rankings.push(ScoredRanking { shuffled_by, bands });
        }

        ScoredGroup {
            item_count: group.item_count,
            rankings,
        }
    }
}

impl ScoredBand {
    fn at(&self, density: f64) -> Band {
        // `as` saturates, so a chance of 0 gives the widest strata.
        let width = (1.0 / (density * self.score)).round() as u32;
        Band {
            ranks: self.ranks.clone(),
            width: width.clamp(1, self.max_width),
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
    const OVERHEAD: ItemCost = ItemCost {
        work: 1.0,
        variance: 0.0,
    };

    /// Adds its operations in one namespace.
    fn add(
        &mut self,
        model: &CostModel,
        sampled: &SampledNamespace,
        rates: Rates,
        schedule: &Schedule,
    ) {
        let total = rates.total();
        if total == 0.0 {
            return;
        }

        let fetches = model.fetches_per_second(rates);
        let thinned = rates
            .thinnable_reads
            .min(sampled.thinned_read_rate + fetches)
            .max(rates.thinnable_reads / f64::from(sampled.max_thinning));
        let reads = thinned + rates.other_reads;
        let read_work = if model.caches > 0.0 {
            reads + FETCH_COST * fetches
        } else {
            FETCH_COST * reads
        };

        let writes_in_gap =
            |seconds: &f64| (seconds * rates.writes).min(SamplingPlan::MAX_WRITES_PER_GAP as f64);
        let last_writes: f64 = schedule.gaps.iter().map(writes_in_gap).sum();
        let boost = schedule
            .rare_writes
            .map_or(1.0, |rare| rare.boost(rates.writes, 1.0));
        let writes = boost * rates.writes * schedule.simulated_seconds + last_writes;
        self.work += read_work * schedule.simulated_seconds + writes * model.work_per_write;

        let independent = 1.0 / (reads + rates.writes);
        self.variance += total * total * (independent + SHARED_VARIANCE * model.lifetime);
        self.variance += rates.writes * model.write_importance.powi(2);
    }
}

impl CostModel {
    fn from_case(case: &Case, schedule: &Schedule) -> Vec<CostModel> {
        let mut models = Vec::new();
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
            let mut model = CostModel {
                caches: 0.0,
                lifetime: 0.0,
                is_purged: namespace.tiers().any(|tier| tier.purge.is_some()),
                work_per_write: 1.0 + f64::from(namespace.placement.count()),
                write_importance: 0.0,
            };
            if writes > 0.0 {
                model.write_importance = WRITE_ERROR_WEIGHT * reads / writes;
            }
            if model.is_purged {
                model.work_per_write += locations;
            }
            if let Some(rules) = namespace.first_tier_spec() {
                let lifetime = rules.lifetimes().mean_until_renewal().as_secs_f64();
                model.caches = locations * f64::from(rules.sub_caches);
                model.lifetime = lifetime.min(schedule.simulated_seconds);
            }
            models.push(model);
        }
        models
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
    fn min_thinned_rate(&self, min_rate_per_cache: f64) -> f64 {
        if self.caches == 0.0 {
            return 0.0;
        }
        self.caches * (MIN_READS_PER_ENTRY / self.lifetime).max(min_rate_per_cache)
    }
}

/// The greatest number of items for which one may stand in a namespace.
fn max_stratum_width(capacities: &CacheCapacities, namespace: NamespaceIx, item_count: u32) -> u32 {
    (item_count / MIN_STRATA).clamp(1, capacities.widest_stratum(namespace))
}

/// See [`SampledNamespace::min_cache_read_rate`].
fn min_cache_read_rate(case: &Case, capacities: &CacheCapacities, namespace: NamespaceIx) -> f64 {
    let rules = case.namespaces[namespace].first_tier_spec();
    let sliding_ttl = rules.and_then(|rules| rules.lifetimes().max_idle);
    let idle_timeout = sliding_ttl.map_or(f64::INFINITY, Duration::as_secs_f64);
    READS_TO_STAY_CACHED / idle_timeout.min(capacities.max_idle_seconds(namespace))
}

/// Returns true if even the reads that thinning skips would queue.
fn queues_every_read(case: &Case, index: NamespaceIx) -> bool {
    case.limited_stations().any(|(station, _)| {
        let station = &case.stations[station];
        station.serves(index)
            && (!case.namespaces[index].has_caches()
                || station.service.get(ServiceKind::Hit).is_some())
    })
}
