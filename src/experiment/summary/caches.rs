//! Cache metrics: hit ratios, purges, occupancy, and origin load.

use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, MetricKey, MetricName, Namespace, OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{BoundedCacheCounters, LocationCounters, Merge, NamespaceCounters};

use super::scope_table::ScopeTable;
use crate::trials::per_trial;

/// Adds the overall and per-tier hit ratios, the request coalescing ratio, and the origin traffic
/// from reads that missed every tier.
pub(super) fn add_hits(
    table: &mut ScopeTable,
    namespace: &Namespace,
    counters: &[&LocationCounters],
) {
    let has_reads = counters.iter().any(|trial| {
        trial.op(OpKind::Read).started() > 0 || trial.op(OpKind::Update).checked.reads > 0
    });
    if !has_reads {
        return;
    }

    let overall_hits = per_trial(counters, |trial| (trial.cache_hits, trial.first.requests));
    table.add_fraction(MetricKey::HIT_RATIO, &overall_hits);

    let coalesced = per_trial(counters, |trial| {
        (trial.first.coalesced, trial.first.requests)
    });
    table.add_fraction(
        MetricKey::rate(OpKind::Read, MetricName::CoalescedRatio),
        &coalesced,
    );

    for tier in Tier::ALL
        .into_iter()
        .filter(|&tier| namespace.tier(tier).is_some())
    {
        let hits = per_trial(counters, |trial| {
            let counts = match tier {
                _ if tier == namespace.first_tier() => trial.first,
                Tier::Upper => trial.upper,
                Tier::Local | Tier::Edge => trial.later_edge,
            };
            (counts.hits, counts.requests)
        });
        table.add_fraction(MetricKey::HIT_RATIO.with_op(OpLabel::Tier(tier)), &hits);
    }

    let requests = per_trial(counters, |trial| trial.origin_requests);
    table.add_per_second(
        MetricKey::rate(OpKind::Read, MetricName::OriginRequests),
        &requests,
    );

    let bytes = per_trial(counters, |trial| trial.origin_bytes);
    table.add_sized_per_second(
        MetricKey::rate(OpKind::Read, MetricName::OriginBytes),
        &bytes,
        namespace.catalog.mean_size(),
    );
}

/// Adds the rate of timer-driven polls to the replicas.
pub(super) fn add_polls(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let polls = per_trial(counters, |trial| trial.polls);
    table.add_per_second(MetricKey::rate(OpKind::Read, MetricName::Polls), &polls);
}

/// Adds the edge purge rate, unless no trial sent a purge.
pub(super) fn add_purges(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let purges = per_trial(counters, |trial| trial.edge_purges);
    if purges.iter().any(|&sent| sent > 0) {
        table.add_per_second(
            MetricKey::rate(OpKind::Write, MetricName::EdgePurges),
            &purges,
        );
    }
}

/// Adds the byte hit ratio, eviction rate, and occupancy of bounded edge caches. A `location` of
/// `None` aggregates all locations.
pub(super) fn add_capacity(
    table: &mut ScopeTable,
    case: &Case,
    counters: &[&NamespaceCounters],
    location: Option<usize>,
) {
    let caches = per_trial(counters, |trial| {
        cache_at(&trial.bounded_caches[Tier::Edge as usize], location)
    });
    if caches
        .iter()
        .all(|cache| *cache == BoundedCacheCounters::default())
    {
        return;
    }

    let hits = per_trial(&caches, |cache| (cache.hit_bytes, cache.requested_bytes));
    table.add_fraction(
        MetricKey::rate(OpKind::Read, MetricName::ByteHitRatio),
        &hits,
    );

    if case.measures_evictions() {
        let evictions = per_trial(&caches, |cache| cache.evictions);
        table.add_per_second(
            MetricKey::for_all_ops(MetricName::Evictions, Stat::Rate),
            &evictions,
        );
    }

    let entries = per_trial(&caches, |cache| (cache.entries as f64, 1));
    table.add_mean(
        MetricKey::for_all_ops(MetricName::CacheEntries, Stat::Mean),
        &entries,
    );

    let bytes = per_trial(&caches, |cache| (cache.bytes as f64, 1));
    table.add_mean(
        MetricKey::for_all_ops(MetricName::CacheBytes, Stat::Mean),
        &bytes,
    );
}

/// Returns the cache counters for `location`, or the total across locations if it is `None`.
fn cache_at(caches: &[BoundedCacheCounters], location: Option<usize>) -> BoundedCacheCounters {
    if let Some(location) = location {
        return caches.get(location).copied().unwrap_or_default();
    }

    let mut sum = BoundedCacheCounters::default();
    for cache in caches {
        sum.merge(cache);
    }
    sum
}
