//! Metrics of caches with limited capacity.

use super::{ANY, SummaryTable, per_second, per_trial};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{BoundedCacheTally, Merge, NamespaceTally};
use edgelag_core::stats::sampled_ratio;

/// Names of metrics, for the edge caches and for the upper tier.
const BYTE_HIT_RATIO: [&str; 2] = ["byte_hit_ratio", "upper_byte_hit_ratio"];
const EVICTIONS: [&str; 2] = ["evictions", "upper_evictions"];
const ENTRIES: [&str; 2] = ["cache_entries", "upper_cache_entries"];
const BYTES: [&str; 2] = ["cache_bytes", "upper_cache_bytes"];

impl SummaryTable<'_> {
    /// Adds the metrics of the caches at one location, or at all locations for `None`.
    pub(super) fn capacity(&mut self, tallies: &[&NamespaceTally], location: Option<usize>) {
        for tier in 0..2 {
            let caches = per_trial(tallies, |tally| {
                if let Some(at) = location {
                    tally.bounded_caches[tier]
                        .get(at)
                        .copied()
                        .unwrap_or_default()
                } else {
                    let mut sum = BoundedCacheTally::default();
                    tally.bounded_caches[tier]
                        .iter()
                        .for_each(|cache| sum.merge(cache));
                    sum
                }
            });
            if caches
                .iter()
                .any(|cache| *cache != BoundedCacheTally::default())
            {
                self.tier_capacity(tier, &caches);
            }
        }
    }

    fn tier_capacity(&mut self, tier: usize, caches: &[BoundedCacheTally]) {
        let hits = per_trial(caches, |cache| (cache.hit_bytes, cache.asked_bytes));
        self.share(OpKind::Read.name(), BYTE_HIT_RATIO[tier], &hits);
        let evictions = per_trial(caches, |cache| cache.evictions);
        self.add(
            ANY,
            EVICTIONS[tier],
            "rate",
            "1/s",
            per_second(&evictions, self.seconds),
        );
        let mean = |of: fn(&BoundedCacheTally) -> u128| {
            sampled_ratio(&per_trial(caches, |it| (of(it) as f64, 1)))
        };
        self.add(
            ANY,
            ENTRIES[tier],
            "mean",
            "1",
            mean(|cache| cache.entries.into()),
        );
        self.add(ANY, BYTES[tier], "mean", "B", mean(|cache| cache.bytes));
    }
}
