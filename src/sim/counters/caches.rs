//! Counters for per-tier hit ratios and bounded cache occupancy.

use serde::{Deserialize, Serialize};

use super::{merge_fields, weighted};

/// The result of a lookup in a cache tier.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TierOutcome {
    /// The tier served the request from a cached entry.
    Hit,
    /// The request joined an in-flight fetch.
    Coalesced,
    /// The tier forwarded the request upstream.
    Miss,
}

/// Request counts for one cache tier.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TierCounters {
    /// All requests, including misses.
    pub requests: u64,
    /// Requests served from a cached entry.
    pub hits: u64,
    /// Requests that joined an in-flight fetch.
    pub coalesced: u64,
}

merge_fields!(TierCounters {
    requests,
    hits,
    coalesced
});

impl TierCounters {
    /// Records the outcome of a measured request.
    #[inline]
    pub(crate) fn count(&mut self, outcome: TierOutcome, weight: u64) {
        self.requests += weight;
        self.hits += u64::from(outcome == TierOutcome::Hit) * weight;
        self.coalesced += u64::from(outcome == TierOutcome::Coalesced) * weight;
    }
}

/// Counters for capacity-limited caches, kept per namespace, tier, and location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct BoundedCacheCounters {
    /// Total bytes requested during measurement, attributed to the requesting location.
    pub requested_bytes: u128,
    /// The portion of `requested_bytes` served from the cache.
    pub hit_bytes: u128,
    /// Entries evicted during the measurement period.
    pub evictions: u64,
    /// Entries resident when the trial ended, including expired ones.
    pub entries: u64,
    /// The total value size of the resident entries.
    pub bytes: u128,
}

merge_fields!(BoundedCacheCounters {
    requested_bytes,
    hit_bytes,
    evictions,
    entries,
    bytes
});

impl BoundedCacheCounters {
    /// Records a measured request for a value of size `bytes`.
    pub(crate) fn count(&mut self, bytes: u64, is_hit: bool, weight: u64) {
        self.requested_bytes += weighted(bytes, weight);
        if is_hit {
            self.hit_bytes += weighted(bytes, weight);
        }
    }
}
