//! Finds the previous and the next fault of a trial in logarithmic time.

use edgelag_core::observe::FaultPeriod;

/// The faults of one trial, sorted by end.
pub(super) struct AdjacentFaults {
    /// For each fault, its end and the earliest start of all faults that end then or later.
    ends: Vec<(u64, u64)>,
}

impl AdjacentFaults {
    pub(super) fn new(faults: &[FaultPeriod]) -> AdjacentFaults {
        let mut ends: Vec<(u64, u64)> = faults
            .iter()
            .map(|fault| (fault.until, fault.from))
            .collect();
        ends.sort_unstable();
        let mut earliest = u64::MAX;
        for (_, from) in ends.iter_mut().rev() {
            earliest = earliest.min(*from);
            *from = earliest;
        }
        AdjacentFaults { ends }
    }

    /// The end of the last fault that has ended by `at`.
    pub(super) fn previous_end(&self, at: u64) -> Option<u64> {
        let ended = self.ends.partition_point(|&(until, _)| until <= at);
        self.ends[..ended].last().map(|&(until, _)| until)
    }

    /// The earliest start of the faults that have not ended by `at`.
    pub(super) fn next_start(&self, at: u64) -> Option<u64> {
        let ended = self.ends.partition_point(|&(until, _)| until <= at);
        self.ends.get(ended).map(|&(_, from)| from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Faults from 10 to 20, 15 to 40, 30 to 35 (within the second) and 50 to 60.
    #[test]
    fn adjacent_faults_are_found_among_overlapping_ones() {
        let fault = |(from, until)| FaultPeriod {
            fault: 0,
            from,
            until,
        };
        let adjacent = AdjacentFaults::new(&[(10, 20), (15, 40), (30, 35), (50, 60)].map(fault));
        let before = [10, 15, 30, 50].map(|from| adjacent.previous_end(from));
        assert_eq!(before, [None, None, Some(20), Some(40)]);
        let after = [20, 40, 35, 60].map(|until| adjacent.next_start(until));
        assert_eq!(after, [Some(15), Some(50), Some(15), None]);
    }

    /// Long trials have 200,000 faults; comparing all pairs would take minutes.
    #[test]
    fn adjacent_faults_are_found_quickly_among_many() {
        let fault = |n: u64| FaultPeriod {
            fault: 0,
            from: 10 * n + 1,
            until: 10 * n + 5,
        };
        let faults: Vec<FaultPeriod> = (0..200_000).map(fault).collect();
        let adjacent = AdjacentFaults::new(&faults);
        for (earlier, later) in faults.iter().zip(&faults[1..]) {
            assert_eq!(adjacent.previous_end(later.from), Some(earlier.until));
            assert_eq!(adjacent.next_start(earlier.until), Some(later.from));
        }
    }
}
