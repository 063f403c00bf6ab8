//! Reclaims dead state so that a trial's memory use doesn't grow with simulated time.

use std::hash::Hash;

use rustc_hash::FxHashMap;

/// Controls when expired cache entries and old commits are freed. The choice never affects metrics.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum GarbageCollection {
    /// Keep everything, so the trial can be inspected afterward.
    #[default]
    Never,
    /// Collect once memory use becomes significant.
    WhenLarge,
    /// Collect at every opportunity. This slow mode exists to test that collection doesn't change
    /// results.
    Always,
}

impl GarbageCollection {
    /// Evicts entries that fail `is_needed` if a collection is due. Call this before each insert so
    /// that a full map drops its garbage before it grows. With `WhenLarge`, the cost is amortized
    /// O(1) per insert.
    pub fn make_room<K: Eq + Hash, V>(
        self,
        map: &mut FxHashMap<K, V>,
        is_needed: impl Fn(&K, &V) -> bool,
    ) {
        if self.is_due(map.len() == map.capacity()) {
            map.retain(|key, value| is_needed(key, value));
            map.reserve(map.len());
        }
    }

    /// Returns `true` if the caller should garbage collect now.
    #[inline]
    pub fn is_due(self, is_large: bool) -> bool {
        match self {
            GarbageCollection::Never => false,
            GarbageCollection::WhenLarge => is_large,
            GarbageCollection::Always => true,
        }
    }
}
