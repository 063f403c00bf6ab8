//! The changes that a namespace has received from its source.

use rustc_hash::FxHashMap;

use edgelag_core::base::{KeyId, Time, Version};
use edgelag_core::case::ChangeStream;

/// The changes that have been stored in a namespace.
pub(crate) struct ReceivedChanges {
    /// Whether older changes replace newer ones.
    overwrites: bool,
    /// For each key, the versions that were the current ones, and since when.
    stored: FxHashMap<KeyId, Vec<(u32, Time)>>,
}

impl ReceivedChanges {
    pub(crate) fn new(stream: &ChangeStream) -> ReceivedChanges {
        ReceivedChanges {
            overwrites: stream.overwrites,
            stored: FxHashMap::default(),
        }
    }

    pub(crate) fn add(&mut self, key: KeyId, version: Version, now: Time) {
        let versions = self.stored.entry(key).or_default();
        if self.overwrites
            || versions
                .last()
                .is_none_or(|&(newest, _)| newest < version.number())
        {
            versions.push((version.number(), now));
        }
    }

    /// Whether the current version at a time was newer than `version`.
    pub(crate) fn has_newer(&self, key: KeyId, version: Version, at: Time) -> bool {
        let Some(versions) = self.stored.get(&key) else {
            return false;
        };
        let count = versions.partition_point(|&(_, since)| since <= at);
        count > 0 && versions[count - 1].0 > version.number()
    }
}
