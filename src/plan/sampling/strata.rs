//! Divides a trial's work budget among the popularity bands of a stratified key sample.
//!
//! We use optimum allocation: for a fixed budget, an estimated total has minimum variance when each
//! item's inclusion probability is proportional to `std_dev / sqrt(work)` (W. G. Cochran, Sampling
//! Techniques, 3rd ed., 1977, section 5.5). An item with 6 times the standard deviation and 4 times
//! the work is sampled 3 times as often.
//!
//! Both inputs are rough estimates. A bad estimate costs time or precision but can't bias the
//! results.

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
use crate::eligibility::needs_every_key;
use crate::tuning::{
    ALL_KEYS_FRACTION, FETCH_COST, HOT_KEY_FRACTION, MIN_READS_PER_ENTRY, MIN_STRATA,
    READS_TO_STAY_CACHED, SHARED_VARIANCE, WRITE_ERROR_WEIGHT,
};

/// The estimated work and sampling priority of every popularity band, under one schedule.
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
    /// The maximum number of items per stratum.
    max_width: u32,
    /// Simulation work per item per trial, in operations.
    work: f64,
    /// Sampling priority. An item's target inclusion probability is `score * density`, where
    /// *density* scales the whole sample.
    score: f64,
}

/// Per-namespace parameters for estimating a key's work and variance from its request rates.
struct CostModel {
    /// The number of first-tier caches.
    caches: f64,
    /// The first-tier entry lifetime in seconds, or 0 if there are no caches.
    lifetime: f64,
    is_purged: bool,
    work_per_write: f64,
    /// The weight of a write's sampling error, relative to a read's.
    write_importance: f64,
}

impl Allocation {
    /// Scores each popularity band for a per-trial budget of roughly `operations`.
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
                max_widths[items].min(max_stratum_width(case, capacities, index, item_count));

            if needs_every_key(case, index) {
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

    /// Estimates the operations per trial for the sparsest possible sample.
    pub(super) fn min_work(&self) -> f64 {
        self.work_at(0.0)
    }

    /// Estimates the operations per trial at the given sampling density.
    pub(super) fn work_at(&self, density: f64) -> f64 {
        let mut work = 0.0;
        for ranking in self.groups.iter().flat_map(|group| &group.rankings) {
            for band in &ranking.bands {
                work += f64::from(band.at(density).strata_count()) * band.work;
            }
        }
        work
    }

    /// Finds the highest sampling density within the `operations` budget, or nearly 0 if none fits.
    pub(super) fn density_for(&self, operations: f64) -> f64 {
        // Bisect in log space until the result is within 0.01%.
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

    /// Builds each namespace group's strata for the given sampling density.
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
    /// Scores each popularity band by its middle item and caps strata at `max_width` items.
    fn new(
        group: &NamespaceGroup,
        max_width: u32,
        item_cost: impl Fn(&RankedTraffic, u32) -> ItemCost,
    ) -> ScoredGroup {
        // Normalize by traffic. Thresholds apply per namespace, so quiet namespaces need the same
        // relative precision as busy ones.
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
        // The cast saturates, so a sampling probability of zero yields the maximum width.
        let width = (1.0 / (density * self.score)).round() as u32;
        Band {
            ranks: self.ranks.clone(),
            width: width.clamp(1, self.max_width),
        }
    }
}

/// The work and variance that one item contributes to a trial.
struct ItemCost {
    /// Simulation work, in operations.
    work: f64,
    /// The variance that the item adds to estimated per-second rates.
    variance: f64,
}

impl ItemCost {
    /// The fixed cost of sampling an item, even one with no traffic.
    const OVERHEAD: ItemCost = ItemCost {
        work: 1.0,
        variance: 0.0,
    };

    /// Adds the cost of the item's traffic in one namespace.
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

    /// Estimates a key's total fetch rate across all first-tier caches.
    ///
    /// Each cache fetches once per renewal cycle: one entry lifetime plus the wait for the next
    /// read.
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

    /// Returns the minimum reads per second that thinning must keep for a key. Keeping fewer would
    /// save little work or distort cache behavior.
    fn min_thinned_rate(&self, min_rate_per_cache: f64) -> f64 {
        if self.caches == 0.0 {
            return 0.0;
        }
        self.caches * (MIN_READS_PER_ENTRY / self.lifetime).max(min_rate_per_cache)
    }
}

/// Returns the maximum number of items that one sampled item may represent in `namespace`.
fn max_stratum_width(
    case: &Case,
    capacities: &CacheCapacities,
    namespace: NamespaceIx,
    item_count: u32,
) -> u32 {
    let widest = capacities
        .widest_stratum(namespace)
        .min(widest_for_catch_up(case, namespace));
    (item_count / MIN_STRATA).clamp(1, widest)
}

/// Returns the most keys that one sampled key may represent in a catch-up, at least 1.
///
/// A sampled write takes as long to transfer as all the writes that it represents. If it stood for
/// 300 where a replica misses 15, every write seen in the catch-up would wait 20 times too long.
fn widest_for_catch_up(case: &Case, index: NamespaceIx) -> u32 {
    /// The largest part of a fault, or of its catch-up, that one sampled write may take.
    const MAX_FRACTION: f64 = 0.05;

    let namespace = &case.namespaces[index];
    let write_rate = case.write_rate(index);
    if write_rate == 0.0 || namespace.placement.count() == 1 || !namespace.policy.resends_missed() {
        return u32::MAX;
    }

    let faults = case.faults_affecting(index).map(|(_, fault)| fault);
    let periods = faults
        .filter(|fault| fault.effect.can_drop_responses())
        .filter_map(|fault| fault.schedule.fixed_period());
    let shortest = periods.map(|period| period.end.since(period.start)).min();

    let rate = namespace.catch_up.rate.as_per_second().max(write_rate);
    shortest.map_or(u32::MAX, |length| {
        ((MAX_FRACTION * rate * length.as_secs_f64()) as u32).max(1)
    })
}

/// Returns the reads per second that each cache must still receive for a key after thinning, so
/// that the entry isn't evicted or expired as idle.
fn min_cache_read_rate(case: &Case, capacities: &CacheCapacities, namespace: NamespaceIx) -> f64 {
    let rules = case.namespaces[namespace].first_tier_spec();
    let sliding_ttl = rules.and_then(|rules| rules.lifetimes().max_idle);
    let idle_timeout = sliding_ttl.map_or(f64::INFINITY, Duration::as_secs_f64);
    READS_TO_STAY_CACHED / idle_timeout.min(capacities.max_idle_seconds(namespace))
}

/// Returns whether every read passes through a capacity-limited station, including the reads that
/// thinning skips.
fn queues_every_read(case: &Case, index: NamespaceIx) -> bool {
    case.limited_stations().any(|(station, _)| {
        let station = &case.stations[station];
        station.serves(index)
            && (!case.namespaces[index].has_caches()
                || station.service.get(ServiceKind::Hit).is_some())
    })
}
