//! Times from the commit of a write until it is visible.

use serde::{Deserialize, Serialize};

use super::merge_fields;
use crate::base::Span;
use crate::stats::{Histogram, Resolution};

/// Shares of locations for which the time to visibility is reported.
pub const PROPAGATION_SHARES: [f64; 4] = [0.5, 0.9, 0.99, 1.0];

/// The distribution of the *threshold*: the time after a commit from which a random read is fresh.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Thresholds {
    /// Reads that are fresh immediately after the commit.
    pub at_once: u64,
    /// The thresholds of all other reads in nanoseconds.
    pub later: Histogram,
    /// For each configured delay, how many of the thresholds in `later` are at most that delay. The
    /// histogram cannot give these counts exactly, because a delay may lie inside a bucket.
    later_within: Vec<u64>,
}

merge_fields!(Thresholds {
    at_once,
    later,
    later_within
});

impl Thresholds {
    /// Counts one random read. `delays` must be the same in each call.
    pub fn record(&mut self, threshold: Span, delays: &[Span]) {
        if threshold == Span::ZERO {
            self.at_once += 1;
            return;
        }

        self.later.record(threshold.as_nanos());

        self.later_within.resize(delays.len(), 0);
        for (count, &delay) in self.later_within.iter_mut().zip(delays) {
            *count += u64::from(threshold <= delay);
        }
    }

    /// The number of reads that are not fresh immediately but within a configured delay.
    /// `delay_index` is its position in the `delays` of `record`.
    pub fn later_within(&self, delay_index: usize) -> u64 {
        self.later_within.get(delay_index).copied().unwrap_or(0)
    }

    /// The thresholds of all reads. A read that is fresh immediately has the threshold zero.
    pub fn all(&self) -> Histogram {
        let mut all = self.later.clone();
        all.record_times(0, self.at_once);
        all
    }
}

/// Time until locations serve the sampled writes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Propagation {
    /// Time from the commit until a location serves the write, in nanoseconds, over all writes and
    /// locations.
    pub locations: Histogram,
    /// Time from the commit until a share of the locations serves the write, by
    /// [`PROPAGATION_SHARES`].
    pub shares: [Histogram; PROPAGATION_SHARES.len()],
    /// Sampled writes that reached all locations.
    pub writes: u64,
    /// Sampled writes that had not reached all locations at the end of the trial. The histograms
    /// exclude them.
    pub unfinished: u64,
}

merge_fields!(Propagation {
    locations,
    shares,
    writes,
    unfinished
});

impl Propagation {
    /// Counts a write that reached all locations. `delays` has the time from the commit to each
    /// location, and must not be empty.
    pub(super) fn count_write(&mut self, mut delays: Vec<Span>) {
        self.writes += 1;

        delays.sort_unstable();
        for delay in &delays {
            self.locations.record(delay.as_nanos());
        }

        for (share, histogram) in PROPAGATION_SHARES.iter().zip(&mut self.shares) {
            let needed_locations = (share * delays.len() as f64).ceil() as usize;
            let slowest_needed = delays[needed_locations.max(1) - 1];
            histogram.record(slowest_needed.as_nanos());
        }
    }

    /// Whether all histograms are valid for the fine resolution.
    pub(super) fn is_valid(&self) -> bool {
        self.locations.is_valid_for(Resolution::Fine)
            && self
                .shares
                .iter()
                .all(|times| times.is_valid_for(Resolution::Fine))
    }
}
