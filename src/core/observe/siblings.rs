//! Siblings: concurrent versions returned by one read.

use serde::{Deserialize, Serialize};

/// Reads of a namespace that keeps siblings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SiblingTally {
    /// All reads.
    pub reads: u64,
    /// Reads that returned more than one version.
    pub several: u64,
    /// Versions returned by all reads, including deletions.
    pub returned: u64,
    /// The maximum number of versions returned by one read.
    pub most: u32,
}

impl SiblingTally {
    /// Counts a read with its number of returned versions.
    pub(super) fn count(&mut self, returned: u32) {
        self.reads += 1;
        self.several += u64::from(returned > 1);
        self.returned += u64::from(returned);
        self.most = self.most.max(returned);
    }
}

impl super::Merge for SiblingTally {
    fn merge(&mut self, other: &SiblingTally) {
        self.reads += other.reads;
        self.several += other.several;
        self.returned += other.returned;
        self.most = self.most.max(other.most);
    }
}
