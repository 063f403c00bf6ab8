//! Times from the commit of a write until it is visible.

use serde::{Deserialize, Serialize};

use super::merge_fields;
use crate::base::Span;
use crate::stats::Histogram;

/// Shares of locations for which the time to visibility is reported.
pub const PROPAGATION_SHARES: [f64; 4] = [0.5, 0.9, 0.99, 1.0];

/// Distribution of the time after a commit from which a random read is fresh.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Thresholds {
    /// Reads that are fresh immediately after the commit.
    pub at_once: u64,
    /// The times of all other reads in nanoseconds.
    pub later: Histogram,
    /// Other reads that are fresh within each configured delay. Counted separately because buckets
    /// are not exact there.
    pub(super) within: Vec<u64>,
}
merge_fields!(Thresholds {
    at_once,
    later,
    within
});

/// Time until locations serve the sampled writes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Propagation {
    /// Time from the commit until a location serves the write, in nanoseconds, over all writes and
    /// locations.
    pub locations: Histogram,
    /// Time from the commit until a share of the locations serves the write, by
    /// [`PROPAGATION_SHARES`].
    pub shares: [Histogram; 4],
    /// Sampled writes that reached all locations.
    pub writes: u64,
    /// Sampled writes that had not reached all locations at the end of the trial. The distributions
    /// exclude them.
    pub unfinished: u64,
}
merge_fields!(Propagation {
    locations,
    shares,
    writes,
    unfinished
});

impl Thresholds {
    /// Counts one random read. `delays` must be the same in each call.
    pub fn record(&mut self, threshold: Span, delays: &[Span]) {
        if threshold == Span::ZERO {
            self.at_once += 1;
            return;
        }
        self.later.record(threshold.as_nanos());
        self.within.resize(delays.len(), 0);
        for (count, &delay) in self.within.iter_mut().zip(delays) {
            *count += u64::from(threshold <= delay);
        }
    }

    /// The number of reads that are not fresh immediately but within a configured delay, given by
    /// its index.
    pub fn later_within(&self, delay: usize) -> u64 {
        self.within.get(delay).copied().unwrap_or(0)
    }

    /// All random reads; those that are fresh immediately count as zero.
    pub fn all(&self) -> Histogram {
        let mut all = self.later.clone();
        all.record_times(0, self.at_once);
        all
    }
}

impl Propagation {
    /// Counts a write that reached all locations, with the time from the commit to each location.
    pub(super) fn spread(&mut self, mut until: Vec<Span>) {
        until.sort_unstable();
        until
            .iter()
            .for_each(|span| self.locations.record(span.as_nanos()));
        for (share, distribution) in PROPAGATION_SHARES.iter().zip(&mut self.shares) {
            let rank = (share * until.len() as f64).ceil() as usize;
            distribution.record(until[rank.max(1) - 1].as_nanos());
        }
        self.writes += 1;
    }
}
