//! Reads by their key and their answer.

use serde::{Deserialize, Serialize};

use super::{Fraction, Merge, merge_fields};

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

/// The key and the answer of reads that are counted together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AnswerKind {
    /// Whether they found no value.
    pub is_absent: bool,
    /// Whether their key is one of the hottest.
    pub is_hot: bool,
}

impl AnswerTally {
    /// Counts reads: the stale ones and all.
    #[inline]
    pub fn count(&mut self, kind: AnswerKind, reads: Fraction) {
        self.not_found += if kind.is_absent { reads.of } else { 0 };
        if kind.is_hot {
            self.hot_keys.merge(&reads);
        }
    }
}
