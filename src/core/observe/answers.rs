//! What reads returned: no value, a value of a hot key, or several concurrent versions.

use serde::{Deserialize, Serialize};

use super::{Fraction, Merge, merge_fields, weighted};

/// Answered reads of clients, over all locations.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct AnswerTally {
    /// Reads that found no value.
    pub not_found: u64,
    /// Stale reads among the reads of the hottest keys.
    pub hot_keys: Fraction,
}

merge_fields!(AnswerTally {
    not_found,
    hot_keys
});

impl AnswerTally {
    /// Counts several reads of the same kind: `stale.of` reads, of which `stale.hits` were stale.
    #[inline]
    pub fn count(&mut self, kind: AnswerKind, stale: Fraction) {
        if kind.is_absent {
            self.not_found += stale.of;
        }
        if kind.is_hot {
            self.hot_keys.merge(&stale);
        }
    }
}

/// The key and the answer of reads that are counted together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AnswerKind {
    /// Whether they found no value.
    pub is_absent: bool,
    /// Whether their key is one of the hottest.
    pub is_hot: bool,
}

/// Reads of a namespace that keeps *siblings*: concurrent versions, which a read returns together.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SiblingTally {
    /// All reads.
    pub reads: u64,
    /// Reads that returned more than one version.
    pub several: u64,
    /// Versions returned by all reads, including deletions.
    pub returned: u128,
    /// The maximum number of versions returned by one read.
    pub most: u32,
}

impl SiblingTally {
    /// Counts a read that returned this many versions.
    pub(super) fn count(&mut self, returned: u32, weight: u64) {
        if weight == 0 {
            return;
        }

        self.reads += weight;
        self.several += u64::from(returned > 1) * weight;
        self.returned += weighted(u64::from(returned), weight);
        self.most = self.most.max(returned);
    }
}

impl Merge for SiblingTally {
    fn merge(&mut self, other: &SiblingTally) {
        let SiblingTally {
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
