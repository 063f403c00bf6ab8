//! Frees what a trial no longer needs, so that its memory does not grow with the duration.

use std::hash::Hash;

use rustc_hash::FxHashMap;

/// When expired cache entries and old commits are freed. Measurements are the same in all cases.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum GarbageCollection {
    /// Everything stays, for trials that are looked into.
    #[default]
    Never,
    /// When they take noticeable memory.
    WhenLarge,
    /// At every opportunity. This is slow; it tests that garbage collection changes nothing.
    Always,
}

impl GarbageCollection {
    /// Call before an insertion: removes the entries that are not needed instead of letting the map
    /// grow. That takes constant time per insertion on average.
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

    /// Whether to free now.
    #[inline]
    pub fn is_due(self, is_large: bool) -> bool {
        match self {
            GarbageCollection::Never => false,
            GarbageCollection::WhenLarge => is_large,
            GarbageCollection::Always => true,
        }
    }
}
