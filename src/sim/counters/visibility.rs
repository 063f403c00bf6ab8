//! Times from the commit of a write until it is visible.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time};
use edgelag_stats::{CensoredSample, Histogram};

use super::{Merge, merge_fields};

/// The distribution of the *threshold*: the time after a commit from which a random read is fresh.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TimeToVisibility {
    /// Reads that are fresh immediately after the commit.
    pub at_once: u64,
    /// The thresholds of all other reads in nanoseconds.
    pub later: Histogram,
    /// For each configured delay, how many of the thresholds in `later` are at most that delay. The
    /// histogram cannot give these counts exactly, because a delay may lie inside a bucket.
    later_within: Vec<u64>,
}

merge_fields!(TimeToVisibility {
    at_once,
    later,
    later_within
});

impl TimeToVisibility {
    /// Counts a random read `weight` times. `delays` must be the same in each call.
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

/// How long reads could still return an older value after the commits of followed writes, at one
/// location or anywhere. All times are in nanoseconds from the commit.
///
/// Traffic and faults stop at the end of the trial. What happens later is not typical: no read
/// renews a cache entry, and no write repeats a lost purge. So of later times only a lower bound
/// counts. In a sampled trial, each pause of the traffic acts as such an end.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StaleTimes {
    /// One time for each followed write.
    pub sample: CensoredSample,
    /// Among the old values that outlived the trial, the greatest age at the end of the trial.
    pub oldest_at_end: u64,
    /// The longest time for which one of them could be read if no traffic followed.
    pub projected: u64,
}

impl StaleTimes {
    /// Counts a write that commits before `trial_end`. No read returns an older value from
    /// `fresh_from` on, which may be [`Time::NEVER`].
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

    /// Notes an old value that has this `age` at the end of the trial, whether its write is
    /// followed or not.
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

/// The weights with which observations were counted. All are 1 without a sample.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct WeightSums {
    sum: u128,
    squares: u128,
}

merge_fields!(WeightSums { sum, squares });

impl WeightSums {
    /// Adds the weight of one observation.
    pub(crate) fn count(&mut self, weight: u64) {
        let weight = u128::from(weight);
        self.sum += weight;
        self.squares = self.squares.saturating_add(weight * weight);
    }

    /// The typical weight in all trials, at least 1. A weighted count divided by it is the number
    /// of equal observations that say as much (L. Kish, Survey Sampling, 1965), and so no more than
    /// were made.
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
