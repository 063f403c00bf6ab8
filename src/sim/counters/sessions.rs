//! Counts session guarantee checks and violations.

use serde::{Deserialize, Serialize};

use super::merge_fields;
use crate::oracle::{Guarantee, ViolatedGuarantees};

/// Session guarantee counters, split into reads and writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SessionCounters {
    /// Reads, including each update's get.
    pub reads: GuaranteeCounters,
    /// Writes and deletes, including each update's put.
    pub writes: GuaranteeCounters,
}

merge_fields!(SessionCounters { reads, writes });

/// Check and violation counts per session guarantee, indexed like [`Guarantee::ALL`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct GuaranteeCounters {
    /// Operations that could have violated the guarantee, given their session's history.
    pub checked: [u64; Guarantee::ALL.len()],
    /// Operations that violated the guarantee.
    pub violated: [u64; Guarantee::ALL.len()],
}

merge_fields!(GuaranteeCounters { checked, violated });

impl GuaranteeCounters {
    /// Records a check of `guarantee`, plus a violation if it appears in `violations`.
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
