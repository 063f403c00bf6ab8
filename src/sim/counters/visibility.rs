//! Measures how long committed writes take to become visible.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time};
use edgelag_stats::{CensoredSample, Histogram};

use super::{Merge, merge_fields};

/// The distribution of *time to visibility*: how long after a commit a random read must start to be
/// fresh.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TimeToVisibility {
    /// Reads that are fresh immediately after the commit.
    pub at_once: u64,
    /// Nonzero times to visibility, in nanoseconds.
    pub later: Histogram,
    /// For each delay passed to `record`, the number of samples in `later` at or below that delay.
    /// A delay can fall inside a bucket, so the histogram alone can't give exact counts.
    later_within: Vec<u64>,
}

merge_fields!(TimeToVisibility {
    at_once,
    later,
    later_within
});

impl TimeToVisibility {
    /// Records one weighted sample. Every call must pass the same `delays`.
    #[inline]
    pub(crate) fn record(
        &mut self,
        time_to_visibility: Duration,
        delays: &[Duration],
        weight: u64,
    ) {
        if time_to_visibility == Duration::ZERO {
            self.at_once += weight;
            return;
        }

        self.later
            .record_times(time_to_visibility.as_nanos(), weight);

        self.later_within.resize(delays.len(), 0);
        for (count, &delay) in self.later_within.iter_mut().zip(delays) {
            *count += u64::from(time_to_visibility <= delay) * weight;
        }
    }

    /// Returns the number of reads whose time to visibility is nonzero but at most
    /// `delays[delay_index]`, where `delays` is the slice passed to `record`.
    pub fn later_within(&self, delay_index: usize) -> u64 {
        self.later_within.get(delay_index).copied().unwrap_or(0)
    }

    /// Returns the full distribution, with immediately fresh reads recorded as zero.
    pub fn all(&self) -> Histogram {
        let mut all = self.later.clone();
        all.record_times(0, self.at_once);
        all
    }
}

/// Staleness windows for tracked writes: how long after a commit reads could still return an older
/// value, either at one location or across all locations. All times are nanoseconds since the
/// commit.
///
/// Windows still open when the trial ends are right-censored. Traffic and faults stop then, so
/// later behavior is unrepresentative: no read refreshes a cache entry, and no write resends a lost
/// purge. In a sampled trial, every gap in traffic censors windows the same way.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StaleTimes {
    /// One window length per tracked write.
    pub sample: CensoredSample,
    /// The age of the oldest staleness window still open when the trial ended.
    pub oldest_at_end: u64,
    /// The longest that any open staleness window would last with no further traffic.
    pub projected: u64,
}

impl StaleTimes {
    /// Records the staleness window `committed..fresh_from`, right-censored at `trial_end`. The
    /// commit must precede `trial_end`, and `fresh_from` may be [`Time::NEVER`].
    pub(super) fn count(
        &mut self,
        committed: Time,
        fresh_from: Time,
        trial_end: Time,
        weight: u64,
    ) {
        let duration = fresh_from.since(committed);
        if fresh_from <= trial_end {
            self.sample.ended.record_times(duration.as_nanos(), weight);
            return;
        }

        let age = trial_end.since(committed);
        self.sample.censored.record_times(age.as_nanos(), weight);
        self.record_open_window(age, duration);
    }

    /// Records a staleness window that has been open for `age` when the trial ends. The write
    /// doesn't have to be tracked.
    pub(super) fn record_open_window(&mut self, age: Duration, projected: Duration) {
        self.oldest_at_end = self.oldest_at_end.max(age.as_nanos());
        self.projected = self.projected.max(projected.as_nanos());
    }

    pub(super) fn is_valid(&self) -> bool {
        self.sample.ended.is_valid() && self.sample.censored.is_valid()
    }
}

impl Merge for StaleTimes {
    fn merge(&mut self, other: &StaleTimes) {
        let StaleTimes {
            sample,
            oldest_at_end,
            projected,
        } = other;

        self.sample.ended.merge(&sample.ended);
        self.sample.censored.merge(&sample.censored);
        self.oldest_at_end = self.oldest_at_end.max(*oldest_at_end);
        self.projected = self.projected.max(*projected);
    }
}

/// Sums of sampling weights and their squares, used to compute the effective sample size. Without
/// sampling, every weight is 1.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct WeightSums {
    sum: u128,
    squares: u128,
}

merge_fields!(WeightSums { sum, squares });

impl WeightSums {
    /// Records one observation's weight.
    pub(crate) fn count(&mut self, weight: u64) {
        let weight = u128::from(weight);
        self.sum += weight;
        self.squares = self.squares.saturating_add(weight * weight);
    }

    /// Marks each observation as one that is about to be counted `repeats` times.
    pub(super) fn discount(&mut self, repeats: u64) {
        self.squares = self.squares.saturating_mul(repeats.into());
    }

    /// Returns `Σw² / Σw` across all trials, clamped to at least 1. Dividing a weighted count by
    /// this value gives the effective sample size (L. Kish, Survey Sampling, 1965), which never
    /// exceeds the number of observations.
    pub fn typical(trials: impl Iterator<Item = WeightSums>) -> f64 {
        let mut sum = 0.0;
        let mut squares = 0.0;
        for trial in trials {
            sum += trial.sum as f64;
            squares += trial.squares as f64;
        }
        (squares / f64::max(sum, 1.0)).max(1.0)
    }
}
