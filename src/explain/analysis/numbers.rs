//! Numbers a key's versions sequentially for display. Clock-ordered versions contain timestamps,
//! which are hard to read and may not match write order.

use rustc_hash::FxHashMap;

use edgelag_base::{NamespaceIx, Version};
use edgelag_model::case::Case;
use edgelag_sim::oracle::Ordinal;
use edgelag_sim::{History, Record};

/// Maps a key's versions to the numbers shown in a narrative: 0 for the initial value, then 1, 2,
/// 3, and so on.
#[derive(Clone, Debug, Default)]
pub struct VersionNumbers {
    /// Sorted write ordinals. Empty unless versions are clock-ordered.
    ordinals: Vec<Ordinal>,
    by_timestamp: FxHashMap<u32, u32>,
}

impl VersionNumbers {
    /// Numbers a key's versions. `key_ops` must contain every operation on that key.
    pub(super) fn new(
        case: &Case,
        namespace: NamespaceIx,
        history: &History,
        key_ops: &[&Record],
    ) -> VersionNumbers {
        if !uses_timestamps(case, namespace) {
            return VersionNumbers::default();
        }

        // Writes that failed before a replica accepted them have no version.
        let versioned_ops = key_ops
            .iter()
            .filter(|record| record.version().number() > 0);
        let mut ordinals: Vec<Ordinal> = versioned_ops
            .map(|record| history.ordinal(record))
            .collect();
        ordinals.sort_unstable();
        ordinals.dedup();

        let timestamps = ordinals.iter().map(|ordinal| ordinal.number());
        let by_timestamp = timestamps.zip(1..).collect();
        VersionNumbers {
            ordinals,
            by_timestamp,
        }
    }

    /// Returns the display number for `version`. Newer versions have higher numbers.
    pub fn get(&self, version: Version) -> u32 {
        if self.ordinals.is_empty() {
            return version.number();
        }
        match self.by_timestamp.get(&version.number()) {
            Some(&number) => number,
            None => self
                .ordinals
                .partition_point(|&ordinal| ordinal < Ordinal::from_version(version))
                as u32,
        }
    }

    /// Returns true if `returned` is at least as new as `written`. Ignores whether the value has
    /// expired.
    pub(super) fn sees(&self, returned: Version, written: Version) -> bool {
        (self.get(returned), returned) >= (self.get(written), written)
    }
}

/// Returns true if the namespace's writes are clock-ordered, following change streams back to their
/// source.
fn uses_timestamps(case: &Case, namespace: NamespaceIx) -> bool {
    let mut origin = &case.namespaces[namespace];
    while let Some(stream) = &origin.change_stream {
        origin = &case.namespaces[stream.source];
    }
    origin.conflicts.uses_clocks()
}
