//! Reads that returned several concurrent versions.

use serde::{Deserialize, Serialize};

use super::{Merge, weighted};

/// Reads of a namespace that keeps *siblings*: concurrent versions, which a read returns together.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SiblingCounters {
    /// All reads.
    pub reads: u64,
    /// Reads that returned more than one version.
    pub several: u64,
    /// Versions returned by all reads, including deletions.
    pub returned: u128,
    /// The maximum number of versions returned by one read.
    pub most: u32,
}

impl SiblingCounters {
    /// Counts a read that returned this many versions.
    pub(super) fn count(&mut self, sibling_count: u32, weight: u64) {
        if weight == 0 {
            return;
        }

        self.reads += weight;
        self.several += u64::from(sibling_count > 1) * weight;
        self.returned += weighted(u64::from(sibling_count), weight);
        self.most = self.most.max(sibling_count);
    }
}

impl Merge for SiblingCounters {
    fn merge(&mut self, other: &SiblingCounters) {
        let SiblingCounters {
            reads,
            several,
            returned,
            most,
        } = other;

        self.reads += reads;
        self.several += several;
        self.returned += returned;
        self.most = self.most.max(*most);
    }
}
