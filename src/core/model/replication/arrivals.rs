//! Stores that take every change that a stream delivers, even if they have a newer version of the
//! key.

use rustc_hash::FxHashMap;

use crate::base::{KeyId, Version};

/// When each version was accepted last, as the number of changes accepted by then.
#[derive(Clone, Debug, Default)]
pub(super) struct Arrivals {
    accepted: u32,
    last: FxHashMap<(KeyId, u32), u32>,
}

impl Arrivals {
    pub(super) fn accept(&mut self, key: KeyId, version: Version) {
        self.accepted += 1;
        self.last.insert((key, version.number()), self.accepted);
    }

    fn last(&self, key: KeyId, version: Version) -> u32 {
        self.last
            .get(&(key, version.number()))
            .copied()
            .unwrap_or_default()
    }

    /// The version that was accepted last.
    pub(super) fn last_of(&self, key: KeyId, a: Version, b: Version) -> Version {
        if self.last(key, a) >= self.last(key, b) {
            a
        } else {
            b
        }
    }
}
