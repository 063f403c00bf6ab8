//! A memory-efficient histogram for small samples.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Resolution;
use super::buckets::{CountedValue, MAX_COUNT};

/// A nanosecond histogram at [`Resolution::Fine`] that stores only non-empty buckets. It records
/// more slowly than [`Histogram`](super::Histogram), but is small enough to keep one for each of
/// hundreds of locations.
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
    /// Records `times` occurrences of `value`.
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

    /// Merges `other` into this histogram.
    pub fn merge(&mut self, other: &SparseHistogram) {
        for (&index, other) in &other.buckets {
            let bucket = self.buckets.entry(index).or_default();
            bucket.count += other.count;
            bucket.sum = bucket.sum.saturating_add(other.sum);
        }

        self.max = self.max.max(other.max);
    }

    /// Returns the number of recorded values.
    pub fn count(&self) -> u64 {
        self.buckets.values().map(|bucket| bucket.count).sum()
    }

    /// Returns the exact maximum, or 0 if the histogram is empty.
    pub fn max(&self) -> u64 {
        self.max
    }

    /// Iterates over each bucket's mean and count, in ascending order.
    pub fn buckets(&self) -> impl Iterator<Item = CountedValue> + '_ {
        self.buckets.values().map(|bucket| {
            let mean = bucket.sum / u128::from(bucket.count);
            CountedValue {
                value: mean as u64,
                count: bucket.count,
            }
        })
    }

    /// Returns whether every bucket count is nonzero and the total is plausible. Use this to
    /// validate a deserialized histogram.
    pub fn is_valid(&self) -> bool {
        let counts = || self.buckets.values().map(|bucket| u128::from(bucket.count));
        counts().all(|count| count > 0) && counts().sum::<u128>() <= MAX_COUNT
    }
}
