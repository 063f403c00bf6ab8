//! Metrics of caches with limited capacity.

use super::{ANY, Table, per_second};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{BoundedCacheTally, Merge, NamespaceTally};
use edgelag_core::stats::{SampledEstimate, sampled_ratio};

/// Names of metrics, for the edge caches and for the upper tier.
const BYTE_HIT_RATIO: [&str; 2] = ["byte_hit_ratio", "upper_byte_hit_ratio"];
const EVICTIONS: [&str; 2] = ["evictions", "upper_evictions"];
const ENTRIES: [&str; 2] = ["cache_entries", "upper_cache_entries"];
const BYTES: [&str; 2] = ["cache_bytes", "upper_cache_bytes"];

impl Table<'_> {
    /// Adds the metrics of the caches at one location, or at all locations for `None`.
    pub(super) fn capacity(&mut self, tallies: &[&NamespaceTally], location: Option<usize>) {
        for tier in 0..2 {
            let tally_of = |tally: &&NamespaceTally| match location {
                Some(at) => tally.bounded_caches[tier].get(at).copied().unwrap_or_default(),
                None => {
                    tally.bounded_caches[tier].iter().fold(BoundedCacheTally::default(), |mut sum, cache| {
                        sum.merge(cache);
                        sum
                    })
                }
            };
            let caches: Vec<BoundedCacheTally> = tallies.iter().map(tally_of).collect();
            if caches.iter().any(|cache| *cache != BoundedCacheTally::default()) {
                self.tier_capacity(tier, &caches);
            }
        }
    }

    fn tier_capacity(&mut self, tier: usize, caches: &[BoundedCacheTally]) {
        let counts = |of: &dyn Fn(&BoundedCacheTally) -> (u64, u64)| -> Vec<(u64, u64)> {
            caches.iter().map(of).collect()
        };
        let mean = |of: &dyn Fn(&BoundedCacheTally) -> u64| -> Option<SampledEstimate> {
            let counts: Vec<(f64, u64)> = caches.iter().map(|cache| (of(cache) as f64, 1)).collect();
            sampled_ratio(&counts)
        };
        let read = OpKind::Read.name();
        let hits = counts(&|cache| (cache.hit_bytes, cache.asked_bytes));
        self.share(read, BYTE_HIT_RATIO[tier], &hits);
        let evictions = counts(&|cache| (cache.evictions, 1));
        self.add_row(ANY, EVICTIONS[tier], "rate", "1/s", per_second(&evictions, self.seconds));
        self.add_row(ANY, ENTRIES[tier], "mean", "1", mean(&|cache| cache.entries));
        self.add_row(ANY, BYTES[tier], "mean", "B", mean(&|cache| cache.bytes));
    }
}
