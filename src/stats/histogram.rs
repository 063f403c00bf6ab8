//! Integer histograms that estimate quantiles with bounded relative error, without storing every
//! value.

use std::cell::Cell;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::EvenSplit;
use super::buckets::{BucketCount, Buckets, CountedValue, Resolution};

/// Recorded values saturate at 2^62 ns, the longest possible simulated duration.
const MAX_VALUE: u64 = 1 << 62;

/// A histogram of integers, typically nanoseconds. The count, sum, minimum, and maximum are exact.
/// All values below 512 fall into one bucket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Histogram {
    buckets: Buckets,
    sum: u128,
    /// Starts out above `max`, so recording the first value needs no special case.
    min: u64,
    max: u64,
}

impl Default for Histogram {
    fn default() -> Histogram {
        Histogram::new(Resolution::Fine)
    }
}

impl Histogram {
    /// Creates an empty histogram without allocating.
    pub fn new(resolution: Resolution) -> Histogram {
        Histogram {
            buckets: Buckets::new(resolution),
            sum: 0,
            min: u64::MAX,
            max: 0,
        }
    }

    /// Records one occurrence of `value`.
    #[inline]
    pub fn record(&mut self, value: u64) {
        self.record_times(value, 1);
    }

    /// Records `times` occurrences of `value`.
    #[inline]
    pub fn record_times(&mut self, value: u64, times: u64) {
        if times == 0 {
            return;
        }

        let value = value.min(MAX_VALUE);
        self.buckets.add(value, times);
        self.sum += u128::from(value) * u128::from(times);
        self.update_extremes(value);
    }

    #[inline]
    fn update_extremes(&mut self, value: u64) {
        // A new minimum or maximum is rare, so branching beats an unconditional store.
        if value < self.min {
            self.min = value;
        }
        if value > self.max {
            self.max = value;
        }
    }

    /// Merges `other` into this histogram.
    ///
    /// # Panics
    /// Panics if the resolutions differ. See [`Histogram::is_valid_for`].
    pub fn merge(&mut self, other: &Histogram) {
        self.buckets.merge(&other.buckets);
        self.sum += other.sum;
        self.min = self.min.min(other.min);
        self.max = self.max.max(other.max);
    }

    /// Returns one portion of an even split, preserving the distribution as closely as integer
    /// counts allow. A non-empty portion inherits this histogram's minimum and maximum.
    #[must_use]
    pub fn portion(&self, portion: EvenSplit) -> Histogram {
        let count = self.count();
        if portion.split_count(count) == 0 {
            return Histogram::new(self.resolution());
        }

        Histogram {
            buckets: self.buckets.portion(portion),
            sum: portion.split_sum(self.sum, count),
            ..*self
        }
    }

    /// Returns whether the histogram uses `resolution` and is internally consistent. Check this
    /// before merging a deserialized histogram.
    pub fn is_valid_for(&self, resolution: Resolution) -> bool {
        self.buckets.is_valid_for(resolution, MAX_VALUE)
            && (self.has_extremes() || self.count() == 0)
    }

    fn has_extremes(&self) -> bool {
        self.min <= self.max
    }

    /// Returns the number of recorded values. Takes time linear in the number of buckets.
    pub fn count(&self) -> u64 {
        self.buckets.count()
    }

    /// Returns the exact sum of all recorded values.
    pub fn sum(&self) -> u128 {
        self.sum
    }

    /// Returns the exact maximum, or `None` if the histogram is empty.
    pub fn max(&self) -> Option<u64> {
        self.has_extremes().then_some(self.max)
    }

    /// Returns the exact minimum, or `None` if the histogram is empty.
    pub fn min(&self) -> Option<u64> {
        self.has_extremes().then_some(self.min)
    }

    /// Returns the nearest-rank `q`-quantile, or `None` if the histogram is empty.
    ///
    /// The result is a bucket midpoint, clamped to the exact minimum and maximum. The first bucket
    /// (values below 512) always reports the minimum, so every quantile of 0, 500, 500, 500 is 0.
    pub fn quantile(&self, q: f64) -> Option<u64> {
        let rank = quantile_rank(q, self.count());
        let bucket = self.buckets.at_rank(rank)?;

        Some(self.midpoint(bucket))
    }

    /// Counts the values at or below `threshold`.
    ///
    /// The count includes the entire bucket containing `threshold`. For an exact result, round
    /// `threshold` up with [`Resolution::bucket_max`].
    pub fn count_up_to(&self, threshold: u64) -> u64 {
        self.buckets.count_up_to(threshold)
    }

    /// Computes [`Histogram::count_up_to`] for all `thresholds` in one pass. They must be sorted.
    pub fn count_up_to_each(&self, thresholds: &[u64]) -> Vec<u64> {
        self.buckets.count_up_to_each(thresholds)
    }

    /// Iterates over the midpoint and count of each non-empty bucket, in ascending order.
    pub fn buckets(&self) -> impl Iterator<Item = CountedValue> + '_ {
        self.buckets.non_empty().map(|bucket| CountedValue {
            value: self.midpoint(bucket),
            count: bucket.count,
        })
    }

    /// Returns the bucket's midpoint, clamped to the recorded range. The first bucket maps to the
    /// minimum instead, because it usually holds exact zeros.
    fn midpoint(&self, bucket: BucketCount) -> u64 {
        if bucket.first == 0 {
            return self.min;
        }
        u64::midpoint(bucket.first, bucket.last).clamp(self.min, self.max)
    }

    pub(crate) fn resolution(&self) -> Resolution {
        self.buckets.resolution()
    }

    /// Iterates over the non-empty buckets as ascending `(index, count)` pairs. Indices match
    /// [`Resolution::bucket`].
    pub(crate) fn counts(&self) -> impl Iterator<Item = (usize, u64)> + '_ {
        self.buckets.counts()
    }

    /// Sums the counts over a range of bucket indices.
    pub(crate) fn count_in(&self, buckets: Range<usize>) -> u64 {
        self.buckets.count_in(buckets)
    }
}

/// Returns the one-based rank of the `q`-quantile among `count` values.
fn quantile_rank(q: f64, count: u64) -> u64 {
    ((q * count as f64).ceil() as u64).max(1)
}

/// A histogram optimized for repeatedly querying one quantile as values arrive.
///
/// Each query resumes from the bucket where the last one stopped. A new value rarely moves the
/// quantile to another bucket, so most queries take constant time.
#[derive(Debug)]
pub struct RunningQuantile {
    histogram: Histogram,
    count: u64,
    /// Search hint left by the last query. It never affects the result.
    cursor: Cell<Cursor>,
}

/// A bucket index and the cumulative count below that bucket.
#[derive(Clone, Copy, Debug, Default)]
struct Cursor {
    bucket: usize,
    below: u64,
}

impl RunningQuantile {
    /// Creates an empty histogram.
    pub fn new(resolution: Resolution) -> RunningQuantile {
        RunningQuantile {
            histogram: Histogram::new(resolution),
            count: 0,
            cursor: Cell::default(),
        }
    }

    /// Records `times` occurrences of `value`.
    #[inline]
    pub fn record_times(&mut self, value: u64, times: u64) {
        self.histogram.record_times(value, times);
        self.count += times;

        let cursor = self.cursor.get_mut();
        if self.histogram.resolution().bucket(value) < cursor.bucket {
            cursor.below += times;
        }
    }

    /// Returns the `q`-quantile, exactly as [`Histogram::quantile`] would.
    pub fn quantile(&self, q: f64) -> Option<u64> {
        let rank = quantile_rank(q, self.count);
        if rank > self.count {
            return None;
        }

        let count_at = |bucket| self.histogram.count_in(bucket..bucket + 1);
        let Cursor {
            mut bucket,
            mut below,
        } = self.cursor.get();
        while below >= rank {
            bucket -= 1;
            below -= count_at(bucket);
        }
        while below + count_at(bucket) < rank {
            below += count_at(bucket);
            bucket += 1;
        }
        self.cursor.set(Cursor { bucket, below });

        let quantile_bucket = self.histogram.buckets.bucket(bucket, count_at(bucket));
        Some(self.histogram.midpoint(quantile_bucket))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_histogram(resolution: Resolution, values: impl IntoIterator<Item = u64>) -> Histogram {
        let mut histogram = Histogram::new(resolution);
        for value in values {
            histogram.record(value);
        }
        histogram
    }

    /// Quantiles must be accurate to 0.1% at fine resolution and 1% at coarse resolution. The exact
    /// q-quantile of 1..=100_000 is ceil(q · 100_000).
    #[test]
    fn quantile_error_is_within_resolution() {
        for (resolution, error) in [(Resolution::Fine, 0.001), (Resolution::Coarse, 0.01)] {
            let histogram = build_histogram(resolution, (1..=100_000).map(|micros| micros * 1_000));

            for q in [0.001, 0.5, 0.9, 0.99, 0.999, 1.0] {
                let expected = (q * 100_000.0f64).ceil() * 1_000.0;
                let actual = histogram.quantile(q).unwrap() as f64;
                assert!(
                    (actual / expected - 1.0).abs() <= error,
                    "{q}: {actual} for {expected}"
                );
            }
        }
    }

    /// `RunningQuantile` must agree with `Histogram` after every value. The values span many orders
    /// of magnitude, forcing the cursor across empty buckets in both directions.
    #[test]
    fn running_quantile_matches_histogram() {
        for q in [0.0, 0.01, 0.5, 0.99, 1.0] {
            let mut running = RunningQuantile::new(Resolution::Coarse);
            let mut histogram = Histogram::new(Resolution::Coarse);

            for step in 0..1_000_u64 {
                let value = step.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> (step * 7 % 64);
                let weight = step % 5;
                running.record_times(value, weight);
                histogram.record_times(value, weight);

                assert_eq!(running.quantile(q), histogram.quantile(q));
            }
        }
    }

    /// `count_up_to_each` must agree with `count_up_to`, even for thresholds that share a bucket or
    /// exceed the maximum.
    #[test]
    fn batched_cumulative_counts_match_single_queries() {
        let histogram =
            build_histogram(Resolution::Fine, (0..1000).map(|root| root * root * 1_000));
        let values = [0, 1, 511, 512, 5_000, 70_000_000, 70_000_001, 1 << 40];

        let expected = values.map(|value| histogram.count_up_to(value));
        assert_eq!(histogram.count_up_to_each(&values), expected);
    }

    /// A serialization round trip must not change query results, even though the copy starts out
    /// with sparse storage and the original switches to dense storage at 257 values.
    #[test]
    fn sparse_and_dense_storage_agree() {
        for count in [0, 1, 256, 257, 3_000] {
            let values = (0..count).map(|value| value * 7_919 % 1_000 * 90_001);
            let original = build_histogram(Resolution::Fine, values.clone());
            let bytes = postcard::to_vec(&original).unwrap();
            let mut round_trip: Histogram = postcard::from_bytes(&bytes).unwrap();
            assert!(round_trip.is_valid_for(Resolution::Fine));
            assert!(round_trip.buckets.heap_bytes() <= 16 * count as usize);

            for q in [0.0, 0.3, 0.999, 1.0] {
                assert_eq!(round_trip.quantile(q), original.quantile(q));
            }
            let thresholds = [0, 90_001, 40_000_000, 1 << 40];
            assert_eq!(
                round_trip.count_up_to_each(&thresholds),
                original.count_up_to_each(&thresholds)
            );

            round_trip.merge(&original);
            let twice = build_histogram(Resolution::Fine, values.clone().chain(values));
            assert!(round_trip.buckets().eq(twice.buckets()));
        }
    }

    #[test]
    fn full_time_range_fits_in_1_mib() {
        let histogram = build_histogram(Resolution::Fine, (0..1000).chain([u64::MAX]));

        assert!(histogram.buckets.heap_bytes() < 1 << 20);
        assert_eq!(histogram.quantile(1.0), Some(MAX_VALUE));
    }
}
