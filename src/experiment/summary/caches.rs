//! Caches: their hits, purges and capacity, and the load that they leave to the replicas.

use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, MetricKey, MetricName, OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{BoundedCacheTally, LocationTally, Merge, NamespaceTally};

use super::scope_table::{ScopeTable, per_second};
use crate::trials::{peaks, per_trial};

/// Adds the hit ratio of each tier, and the reads that no tier answered.
pub(super) fn add_hits(table: &mut ScopeTable, tallies: &[&LocationTally]) {
    let has_reads = tallies.iter().any(|tally| {
        tally.op(OpKind::Read).checked.reads > 0 || tally.op(OpKind::Update).checked.reads > 0
    });
    if !has_reads {
        return;
    }

    let first = per_trial(tallies, |tally| (tally.first.hits, tally.first.requests));
    table.add_share(MetricKey::HIT_RATIO, &first);

    let coalesced = per_trial(tallies, |tally| {
        (tally.first.coalesced, tally.first.requests)
    });
    table.add_share(
        MetricKey::rate(OpKind::Read, MetricName::CoalescedRatio),
        &coalesced,
    );

    let edge = per_trial(tallies, |tally| {
        (tally.later_edge.hits, tally.later_edge.requests)
    });
    table.add_share(
        MetricKey::rate(OpKind::Read, MetricName::EdgeHitRatio),
        &edge,
    );

    let upper = per_trial(tallies, |tally| (tally.upper.hits, tally.upper.requests));
    table.add_share(
        MetricKey::rate(OpKind::Read, MetricName::UpperHitRatio),
        &upper,
    );

    let requests = per_trial(tallies, |tally| tally.origin_requests);
    table.add_per_second(
        MetricKey::rate(OpKind::Read, MetricName::OriginRequests),
        &requests,
    );

    let bytes = per_trial(tallies, |tally| tally.origin_bytes);
    table.add_per_second(
        MetricKey::rate(OpKind::Read, MetricName::OriginBytes),
        &bytes,
    );
}

/// Adds the requests to the replicas in the busiest slice of the timeline after the warm-up.
pub(super) fn add_origin_peak(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let Some(first) = tallies.first() else {
        return;
    };
    let slice_seconds = first.timeline.width().as_secs_f64();
    let warmup = table.case().warmup.as_secs_f64();

    let slices: Vec<Vec<u64>> = per_trial(tallies, |tally| {
        let measured = tally.timeline.iter().filter(|slice| slice.from >= warmup);
        measured.map(|slice| slice.counts.origin).collect()
    });
    let Some(peaks) = peaks(&slices, table.weight_of(OpLabel::READ)) else {
        return;
    };

    table.add(
        MetricKey::rate(OpKind::Read, MetricName::OriginPeak),
        per_second(&peaks, slice_seconds),
    );
}

/// Adds the requests that timers sent to the replicas.
pub(super) fn add_polls(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let polls = per_trial(tallies, |tally| tally.polls);
    table.add_per_second(MetricKey::rate(OpKind::Read, MetricName::Polls), &polls);
}

/// Adds the purges of edge caches, if there were any.
pub(super) fn add_purges(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let purges = per_trial(tallies, |tally| tally.edge_purges);
    if purges.iter().any(|&sent| sent > 0) {
        table.add_per_second(
            MetricKey::rate(OpKind::Write, MetricName::EdgePurges),
            &purges,
        );
    }
}

/// Adds the metrics of edge caches with a limited capacity at one location, or at all for `None`.
pub(super) fn add_capacity(
    table: &mut ScopeTable,
    case: &Case,
    tallies: &[&NamespaceTally],
    location: Option<usize>,
) {
    let caches = per_trial(tallies, |tally| {
        cache_at(&tally.bounded_caches[Tier::Edge as usize], location)
    });
    if caches
        .iter()
        .all(|cache| *cache == BoundedCacheTally::default())
    {
        return;
    }

    let hits = per_trial(&caches, |cache| (cache.hit_bytes, cache.asked_bytes));
    table.add_share(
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

/// The counts of the cache at one location, or the sum over all locations for `None`.
fn cache_at(caches: &[BoundedCacheTally], location: Option<usize>) -> BoundedCacheTally {
    if let Some(location) = location {
        return caches.get(location).copied().unwrap_or_default();
    }

    let mut sum = BoundedCacheTally::default();
    for cache in caches {
        sum.merge(cache);
    }
    sum
}
