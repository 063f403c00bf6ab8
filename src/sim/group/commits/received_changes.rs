//! The changes that a namespace has received from its source.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Time, Version};
use edgelag_model::case::ChangeStream;

use crate::oracle::Cause;

/// The changes that have been stored in a namespace.
pub(crate) struct ReceivedChanges {
    /// Whether older changes replace newer ones.
    overwrites: bool,
    /// For each key, the versions that were the current ones, in order of time.
    stored: FxHashMap<KeyId, Vec<CurrentVersion>>,
}

/// A version that was the current one of its key, until the next in its list.
struct CurrentVersion {
    version: Version,
    since: Time,
}

impl ReceivedChanges {
    pub(crate) fn new(stream: &ChangeStream) -> ReceivedChanges {
        ReceivedChanges {
            overwrites: stream.overwrites,
            stored: FxHashMap::default(),
        }
    }

    /// Records a change that commits now. It becomes the current version if it is the newest, or if
    /// changes overwrite.
    pub(crate) fn add(&mut self, key: KeyId, version: Version, now: Time) {
        let versions = self.stored.entry(key).or_default();
        let current = versions.last().map_or(0, |last| last.version.number());
        if version.number() > current || self.overwrites {
            versions.push(CurrentVersion {
                version,
                since: now,
            });
        }
    }

    /// Frees the records of a key from before a time, except the current one.
    pub(crate) fn free_before(&mut self, key: KeyId, time: Time) {
        if let Some(versions) = self.stored.get_mut(&key) {
            let earlier = versions.partition_point(|stored| stored.since < time);
            versions.drain(..earlier.saturating_sub(1));
        }
    }

    /// Why the current version at `read_at` was none that a read has missed; `None` if it was one.
    /// The first of these committed in the source at `first_missed`.
    pub(crate) fn staleness_cause(
        &self,
        key: KeyId,
        first_missed: Time,
        read_at: Time,
        is_missed: impl Fn(Version) -> bool,
    ) -> Option<Cause> {
        let versions = self.stored.get(&key).map_or(&[][..], Vec::as_slice);
        let from = versions.partition_point(|stored| stored.since < first_missed);
        let to = versions.partition_point(|stored| stored.since <= read_at);
        let Some([earlier @ .., current]) = versions.get(from..to) else {
            return Some(Cause::ChangeStream);
        };

        if is_missed(current.version) {
            None
        } else if earlier.iter().any(|stored| is_missed(stored.version)) {
            Some(Cause::Overwritten)
        } else {
            Some(Cause::ChangeStream)
        }
    }
}
