//! Measurements of session guarantees.

use serde::{Deserialize, Serialize};

use super::{Fraction, merge_fields};
use crate::truth::{Guarantee, ViolatedGuarantees};

/// Operations of users with sessions, and their violations of session guarantees.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SessionTally {
    /// Reads, including the gets of updates.
    pub reads: GuaranteeTally,
    /// Writes and deletes, including the puts of updates.
    pub writes: GuaranteeTally,
    /// Read-backs that returned an older value than the user had written, among all read-backs.
    pub read_backs: Fraction,
}

merge_fields!(SessionTally {
    reads,
    writes,
    read_backs
});

/// Operations of one kind, by session guarantee in the order of [`Guarantee::ALL`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct GuaranteeTally {
    /// Operations that were checked against the guarantee.
    pub judged: [u64; Guarantee::ALL.len()],
    /// Operations that violated it.
    pub broken: [u64; Guarantee::ALL.len()],
}

merge_fields!(GuaranteeTally { judged, broken });

impl GuaranteeTally {
    /// Counts an operation that was checked against some guarantees.
    pub fn count(&mut self, checked: &[Guarantee], violated: ViolatedGuarantees) {
        for &guarantee in checked {
            self.judged[guarantee as usize] += 1;
            self.broken[guarantee as usize] += u64::from(violated.contains(guarantee));
        }
    }
}
