//! Records change stream deliveries, so that a stale read can be traced to a late or out-of-order
//! change.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Time, Version};
use edgelag_model::case::ChangeStream;

use crate::oracle::Cause;

/// The history of changes that a namespace has applied from its source.
pub(crate) struct ReceivedChanges {
    /// Whether an out-of-order change overwrites a newer one.
    overwrites: bool,
    /// Each key's successive versions, in chronological order.
    stored: FxHashMap<KeyId, Vec<CurrentVersion>>,
}

/// A version that was current from `since` until the key's next entry.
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

    /// Records a change that commits at `now`. Ignores an out-of-order change unless `overwrites`
    /// is set.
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

    /// Frees a key's entries from before `time`, except the one still current at that time.
    pub(crate) fn free_before(&mut self, key: KeyId, time: Time) {
        if let Some(versions) = self.stored.get_mut(&key) {
            let earlier = versions.partition_point(|stored| stored.since < time);
            versions.drain(..earlier.saturating_sub(1));
        }
    }

    /// Classifies a stale read as caused by a late change or an overwritten one. Returns `None` if
    /// the change stream isn't to blame, because this namespace already had a newer version at
    /// `read_at`.
    ///
    /// `first_missed` is when the earliest missed write committed in the source namespace.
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
