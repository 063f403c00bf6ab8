//! Measurements of session guarantees.

use serde::{Deserialize, Serialize};

use super::merge_fields;
use crate::oracle::{Guarantee, ViolatedGuarantees};

/// Operations of users with sessions, and their violations of session guarantees.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SessionCounters {
    /// Reads, including the gets of updates.
    pub reads: GuaranteeCounters,
    /// Writes and deletes, including the puts of updates.
    pub writes: GuaranteeCounters,
}

merge_fields!(SessionCounters { reads, writes });

/// Operations of one kind, by session guarantee in the order of [`Guarantee::ALL`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct GuaranteeCounters {
    /// Operations that tested the guarantee: after the earlier operations of their session, they
    /// could have violated it.
    pub checked: [u64; Guarantee::ALL.len()],
    /// Operations that violated it.
    pub violated: [u64; Guarantee::ALL.len()],
}

merge_fields!(GuaranteeCounters { checked, violated });

impl GuaranteeCounters {
    /// Counts an operation that tested a guarantee, and violated those in `violated`.
    pub(crate) fn count(
        &mut self,
        guarantee: Guarantee,
        violations: ViolatedGuarantees,
        weight: u64,
    ) {
        self.checked[guarantee as usize] += weight;
        self.violated[guarantee as usize] += u64::from(violations.contains(guarantee)) * weight;
    }
}
