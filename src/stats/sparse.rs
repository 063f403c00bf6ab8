//! A histogram for few values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Resolution;
use super::buckets::{CountedValue, MAX_COUNT};

/// A histogram of nanoseconds with the buckets of [`Resolution::Fine`] that stores only those with
/// values. Recording is slower than in a [`Histogram`](super::Histogram), but each of hundreds of
/// locations can have one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SparseHistogram {
    buckets: BTreeMap<usize, Bucket>,
    max: u64,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Bucket {
    count: u64,
    sum: u128,
}

impl SparseHistogram {
    /// Counts `value` several times.
    pub fn record_times(&mut self, value: u64, times: u64) {
        if times == 0 {
            return;
        }

        let index = Resolution::Fine.bucket(value);
        let bucket = self.buckets.entry(index).or_default();
        bucket.count += times;
        bucket.sum += u128::from(value) * u128::from(times);

        self.max = self.max.max(value);
    }

    /// Adds all values of another histogram.
    pub fn merge(&mut self, other: &SparseHistogram) {
        for (&index, other) in &other.buckets {
            let bucket = self.buckets.entry(index).or_default();
            bucket.count += other.count;
            bucket.sum = bucket.sum.saturating_add(other.sum);
        }

        self.max = self.max.max(other.max);
    }

    /// The number of values.
    pub fn count(&self) -> u64 {
        self.buckets.values().map(|bucket| bucket.count).sum()
    }

    /// The exact maximum; 0 if empty.
    pub fn max(&self) -> u64 {
        self.max
    }

    /// The buckets in ascending order, each represented by the mean of its values.
    pub fn buckets(&self) -> impl Iterator<Item = CountedValue> + '_ {
        self.buckets.values().map(|bucket| {
            let mean = bucket.sum / u128::from(bucket.count);
            CountedValue {
                value: mean as u64,
                count: bucket.count,
            }
        })
    }

    /// Whether the counts are possible. A histogram that was read from a file may fail this check.
    pub fn is_valid(&self) -> bool {
        let counts = || self.buckets.values().map(|bucket| u128::from(bucket.count));
        counts().all(|count| count > 0) && counts().sum::<u128>() <= MAX_COUNT
    }
}
