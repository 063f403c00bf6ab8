//! Counts how often reads return multiple concurrent versions.

use serde::{Deserialize, Serialize};

use super::{Merge, weighted};

/// Read counters for a namespace that keeps *siblings*, which are concurrent versions that a read
/// returns together.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SiblingCounters {
    /// Total reads.
    pub reads: u64,
    /// Reads that returned more than one version.
    pub several: u64,
    /// Total versions returned, including tombstones.
    pub returned: u128,
    /// The maximum number of versions returned by one read.
    pub most: u32,
}

impl SiblingCounters {
    /// Records a read that returned `sibling_count` versions.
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
