//! A histogram of integers, with quantiles of bounded relative error.

use std::cell::Cell;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::EvenSplit;
use super::buckets::{BucketCount, Buckets, CountedValue, Resolution};

/// Greater values are recorded as this value: 2^62 ns, the longest span of simulated time.
const MAX_VALUE: u64 = 1 << 62;

/// A histogram of nanoseconds or other integers, with exact count, sum, minimum and maximum. Values
/// below 512 share a bucket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Histogram {
    buckets: Buckets,
    sum: u128,
    /// Greater than `max` while the histogram is empty, so that recording needs no special case.
    min: u64,
    max: u64,
}

impl Default for Histogram {
    fn default() -> Histogram {
        Histogram::new(Resolution::Fine)
    }
}

impl Histogram {
    /// An empty histogram. It allocates nothing before its first value.
    pub fn new(resolution: Resolution) -> Histogram {
        Histogram {
            buckets: Buckets::new(resolution),
            sum: 0,
            min: u64::MAX,
            max: 0,
        }
    }

    /// Counts `value` once.
    #[inline]
    pub fn record(&mut self, value: u64) {
        self.record_times(value, 1);
    }

    /// Counts `value` several times.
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
        // Branches are faster than unconditional writes, because new extremes are rare.
        if value < self.min {
            self.min = value;
        }
        if value > self.max {
            self.max = value;
        }
    }

    /// Adds all values of another histogram.
    ///
    /// # Panics
    ///
    /// If the resolutions differ; see [`Histogram::is_valid_for`].
    pub fn merge(&mut self, other: &Histogram) {
        self.buckets.merge(&other.buckets);
        self.sum += other.sum;
        self.min = self.min.min(other.min);
        self.max = self.max.max(other.max);
    }

    /// A portion of the values, with the same distribution as far as their number allows. Unless it
    /// is empty, it has the minimum and the maximum of the whole.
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

    /// Whether the histogram has this resolution and consistent contents, so that it can be merged.
    /// A histogram that was read from a file may fail this check.
    pub fn is_valid_for(&self, resolution: Resolution) -> bool {
        self.buckets.is_valid_for(resolution, MAX_VALUE)
            && (self.has_extremes() || self.count() == 0)
    }

    fn has_extremes(&self) -> bool {
        self.min <= self.max
    }

    /// The number of values. This adds up all buckets.
    pub fn count(&self) -> u64 {
        self.buckets.count()
    }

    /// The exact sum of the values.
    pub fn sum(&self) -> u128 {
        self.sum
    }

    /// The exact maximum; `None` if empty.
    pub fn max(&self) -> Option<u64> {
        self.has_extremes().then_some(self.max)
    }

    /// The exact minimum; `None` if empty.
    pub fn min(&self) -> Option<u64> {
        self.has_extremes().then_some(self.min)
    }

    /// The least value that at least `share` of the values do not exceed; `None` if the histogram
    /// is empty.
    ///
    /// The result is the middle of that value's bucket, clamped to the exact minimum and maximum.
    /// In the first bucket, which holds the values below 512, it is always the minimum. So for the
    /// values 0, 500, 500 and 500 every quantile is 0, although the maximum is 500.
    pub fn quantile(&self, q: f64) -> Option<u64> {
        let rank = quantile_rank(q, self.count());
        let bucket = self.buckets.at_rank(rank)?;

        Some(self.midpoint(bucket))
    }

    /// The number of values at or below `threshold`.
    ///
    /// The whole bucket that contains `threshold` is counted. So the result is exact only if
    /// `threshold` is the greatest value of its bucket; see [`Resolution::bucket_max`].
    pub fn count_up_to(&self, threshold: u64) -> u64 {
        self.buckets.count_up_to(threshold)
    }

    /// [`Histogram::count_up_to`] for each of the ascending `thresholds`, in one pass.
    pub fn count_up_to_each(&self, thresholds: &[u64]) -> Vec<u64> {
        self.buckets.count_up_to_each(thresholds)
    }

    /// The non-empty buckets in ascending order, each represented by its middle.
    pub fn buckets(&self) -> impl Iterator<Item = CountedValue> + '_ {
        self.buckets.non_empty().map(|bucket| CountedValue {
            value: self.midpoint(bucket),
            count: bucket.count,
        })
    }

    /// The middle of a bucket, within the exact extremes. The first bucket counts as the minimum,
    /// because its values are usually exactly 0.
    fn midpoint(&self, bucket: BucketCount) -> u64 {
        if bucket.first == 0 {
            return self.min;
        }
        u64::midpoint(bucket.first, bucket.last).clamp(self.min, self.max)
    }

    pub(crate) fn resolution(&self) -> Resolution {
        self.buckets.resolution()
    }

    /// The non-empty buckets in ascending order, as pairs of [`Resolution::bucket`] and count.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (usize, u64)> + '_ {
        self.buckets.counts()
    }

    /// The number of values in the buckets with these indices.
    pub(crate) fn count_in(&self, buckets: Range<usize>) -> u64 {
        self.buckets.count_in(buckets)
    }
}

/// The rank of a quantile among `count` values, counted from 1.
fn quantile_rank(q: f64, count: u64) -> u64 {
    ((q * count as f64).ceil() as u64).max(1)
}

/// A histogram that is asked for the same quantile over and over while it grows.
///
/// Each search resumes at the bucket where the previous one ended. A new value rarely moves the
/// quantile to another bucket, so this takes amortized constant time.
#[derive(Debug)]
pub struct RunningQuantile {
    histogram: Histogram,
    count: u64,
    /// Affects only the speed of a search, never its result.
    cursor: Cell<Cursor>,
}

/// A bucket index, and the number of values in all lower buckets.
#[derive(Clone, Copy, Debug, Default)]
struct Cursor {
    bucket: usize,
    below: u64,
}

impl RunningQuantile {
    /// An empty histogram.
    pub fn new(resolution: Resolution) -> RunningQuantile {
        RunningQuantile {
            histogram: Histogram::new(resolution),
            count: 0,
            cursor: Cell::default(),
        }
    }

    /// Counts `value` several times.
    #[inline]
    pub fn record_times(&mut self, value: u64, times: u64) {
        self.histogram.record_times(value, times);
        self.count += times;

        let cursor = self.cursor.get_mut();
        if self.histogram.resolution().bucket(value) < cursor.bucket {
            cursor.below += times;
        }
    }

    /// The same value as [`Histogram::quantile`].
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

    /// The q-quantile of 1..=100_000 is ceil(q · 100_000).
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

    /// The values jump between magnitudes, so the quantile moves both ways across empty buckets.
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

    /// The thresholds include some above the maximum, and several in one bucket.
    #[test]
    fn batched_cumulative_counts_match_single_queries() {
        let histogram =
            build_histogram(Resolution::Fine, (0..1000).map(|root| root * root * 1_000));
        let values = [0, 1, 511, 512, 5_000, 70_000_000, 70_000_001, 1 << 40];

        let expected = values.map(|value| histogram.count_up_to(value));
        assert_eq!(histogram.count_up_to_each(&values), expected);
    }

    /// A histogram that was read lists its buckets; the original has an array from 257 values on.
    #[test]
    fn sparse_and_dense_storage_agree() {
        for count in [0, 1, 256, 257, 3_000] {
            let values = (0..count).map(|value| value * 7_919 % 1_000 * 90_001);
            let original = build_histogram(Resolution::Fine, values.clone());
            let bytes = postcard::to_stdvec(&original).unwrap();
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
