//! Measurements of caches with limited capacity.

use serde::{Deserialize, Serialize};

use super::merge_fields;

/// Counts of one namespace in the caches of one tier at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct BoundedCacheTally {
    /// Bytes requested by measured requests, counted at the requesting location.
    pub asked_bytes: u64,
    /// Bytes served from cache entries.
    pub hit_bytes: u64,
    /// Evictions during the measured time.
    pub evictions: u64,
    /// Entries at the end of the trial, including expired ones.
    pub entries: u64,
    /// Bytes of the values of the entries.
    pub bytes: u64,
}
merge_fields!(BoundedCacheTally {
    asked_bytes,
    hit_bytes,
    evictions,
    entries,
    bytes
});

impl BoundedCacheTally {
    /// Counts a measured request for this many bytes.
    pub fn count(&mut self, bytes: u64, is_hit: bool) {
        self.asked_bytes += bytes;
        self.hit_bytes += if is_hit { bytes } else { 0 };
    }
}
