//! Measurements of caches: hits of each tier, and the contents of caches with limited capacity.

use serde::{Deserialize, Serialize};

use super::{merge_fields, weighted};

/// What a tier of caches did with a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TierOutcome {
    /// It answered from an entry.
    Hit,
    /// It let the request wait for a fetch in progress.
    Coalesced,
    /// It passed the request on.
    Miss,
}

/// Requests that reached a tier of caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TierCounters {
    /// All requests, including misses.
    pub requests: u64,
    /// Requests answered from a cache entry.
    pub hits: u64,
    /// Requests coalesced with a fetch in progress.
    pub coalesced: u64,
}

merge_fields!(TierCounters {
    requests,
    hits,
    coalesced
});

impl TierCounters {
    /// Counts a measured request.
    #[inline]
    pub(crate) fn count(&mut self, outcome: TierOutcome, weight: u64) {
        self.requests += weight;
        self.hits += u64::from(outcome == TierOutcome::Hit) * weight;
        self.coalesced += u64::from(outcome == TierOutcome::Coalesced) * weight;
    }
}

/// Counts of one namespace in the limited caches of one tier at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct BoundedCacheCounters {
    /// Bytes requested by measured requests, counted at the requesting location.
    pub asked_bytes: u128,
    /// The part of `asked_bytes` that was served from cache entries.
    pub hit_bytes: u128,
    /// Evictions during the measured time.
    pub evictions: u64,
    /// Entries at the end of the trial, including expired ones.
    pub entries: u64,
    /// Bytes of the values of these entries.
    pub bytes: u128,
}

merge_fields!(BoundedCacheCounters {
    asked_bytes,
    hit_bytes,
    evictions,
    entries,
    bytes
});

impl BoundedCacheCounters {
    /// Counts a measured request for this many bytes.
    pub(crate) fn count(&mut self, bytes: u64, is_hit: bool, weight: u64) {
        self.asked_bytes += weighted(bytes, weight);
        if is_hit {
            self.hit_bytes += weighted(bytes, weight);
        }
    }
}
