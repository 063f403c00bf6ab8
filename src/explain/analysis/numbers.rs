//! Numbers for the versions of a key, in the order of writes. Versions that clocks order contain
//! time stamps, which are hard to read and not always in that order.

use rustc_hash::FxHashMap;

use edgelag_base::{NamespaceIx, Version};
use edgelag_model::case::Case;
use edgelag_sim::oracle::Ordinal;
use edgelag_sim::{History, Record};

/// The numbers by which a story calls the versions of its key: 0 for the initial value, then 1, 2,
/// 3, …
#[derive(Clone, Debug, Default)]
pub struct VersionNumbers {
    /// The ordinals of all writes in ascending order; empty unless clocks order them.
    ordinals: Vec<Ordinal>,
    by_timestamp: FxHashMap<u32, u32>,
}

impl VersionNumbers {
    /// `of_key` are all operations on a key of the namespace.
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

    /// The number of a version. A greater number is newer.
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

    /// Whether `returned` is the version `written`, that version after its expiry, or newer.
    pub(super) fn sees(&self, returned: Version, written: Version) -> bool {
        (self.get(returned), returned) >= (self.get(written), written)
    }
}

/// Whether clocks order the writes of a namespace, or of the one from which they come.
fn uses_timestamps(case: &Case, namespace: NamespaceIx) -> bool {
    let mut origin = &case.namespaces[namespace];
    while let Some(stream) = &origin.change_stream {
        origin = &case.namespaces[stream.source];
    }
    origin.conflicts.uses_clocks()
}
