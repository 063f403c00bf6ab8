//! Measurements of session guarantees.

use serde::{Deserialize, Serialize};

use super::{Fraction, merge_fields};
use crate::stats::{Histogram, Resolution};
use crate::truth::{Guarantee, ViolatedGuarantees};

/// Operations of users with sessions, and their violations of session guarantees.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SessionTally {
    /// Reads, including the gets of updates.
    pub reads: GuaranteeTally,
    /// Writes and deletes, including the puts of updates.
    pub writes: GuaranteeTally,
    /// Read-backs that returned an older value than the user had written, and all read-backs.
    pub read_backs: Fraction,
}
merge_fields!(SessionTally {
    reads,
    writes,
    read_backs
});

/// Times in sessions, in nanoseconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SessionTimes {
    /// For each stale read-back: the time from the answer to the write until its location returned
    /// it.
    pub read_back_lag: Histogram,
    /// The size of the step back in time of each monotonic-read violation.
    pub step_back: Histogram,
}
merge_fields!(SessionTimes {
    read_back_lag,
    step_back
});

/// Operations of one kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct GuaranteeTally {
    /// Operations checked against each guarantee, in the order of [`Guarantee::ALL`].
    pub judged: [u64; Guarantee::ALL.len()],
    /// Operations that violated each guarantee, in the order of [`Guarantee::ALL`].
    pub broken: [u64; Guarantee::ALL.len()],
}
merge_fields!(GuaranteeTally { judged, broken });

impl SessionTally {
    /// Counts an operation that was checked against some guarantees.
    pub fn count(&mut self, writes: bool, judged: &[Guarantee], violated: ViolatedGuarantees) {
        let tally = if writes {
            &mut self.writes
        } else {
            &mut self.reads
        };
        for &guarantee in judged {
            tally.judged[guarantee as usize] += 1;
            tally.broken[guarantee as usize] += u64::from(violated.contains(guarantee));
        }
    }
}

impl SessionTimes {
    /// Whether the dimensions are valid.
    pub(super) fn fits(&self) -> bool {
        [&self.read_back_lag, &self.step_back]
            .into_iter()
            .all(|times| times.fits(Resolution::Fine))
    }
}
