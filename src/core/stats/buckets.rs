//! Counts of integers in buckets of bounded relative width.

use serde::{Deserialize, Serialize};

/// The narrowest buckets are 2^9 = 512 wide. This width is called a unit.
const UNIT_BITS: u32 = 9;

/// Upper limit of a plausible count per bucket; no trial has more events.
const MAX_COUNT: u64 = 1 << 40;

/// Relative width of the buckets.
///
/// The buckets are laid out as in an HDR histogram (Tene, HdrHistogram). An *octave* is the range
/// from one power of two to the next. Each octave has the same number of buckets, so its buckets
/// are twice as wide as the buckets of the octave before. No bucket is narrower than 512, so all
/// small values lie in buckets of that width.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// Within 0.1 % of the value.
    Fine,
    /// Within 1 % of the value; for data kept per location.
    Coarse,
}

impl Resolution {
    /// The index of the bucket that contains a value.
    #[inline]
    pub const fn bucket(self, value: u64) -> usize {
        let octave_bits = self.octave_bits();
        let units = value >> UNIT_BITS;
        // In octave n, counted from 0, a bucket is 2^n units wide.
        let octave = ((units >> octave_bits) | 1).ilog2();

        ((octave as usize) << octave_bits) + (units >> octave) as usize
    }

    /// The least value in a bucket.
    pub const fn begin(self, bucket: usize) -> u64 {
        if bucket == 0 { 0 } else { self.end(bucket - 1) }
    }

    /// The exclusive end of a bucket, where the next one begins.
    pub const fn end(self, bucket: usize) -> u64 {
        let octave_bits = self.octave_bits();
        let octave = (bucket as u64 >> octave_bits).saturating_sub(1);
        let begin_in_widths = bucket as u64 - (octave << octave_bits);
        let end_in_units = (begin_in_widths + 1) << octave;

        end_in_units << UNIT_BITS
    }

    /// The greatest value in the bucket of `value`. Cumulative counts up to this value are exact.
    pub const fn bucket_max(self, value: u64) -> u64 {
        self.end(self.bucket(value)) - 1
    }

    /// The binary logarithm of the number of buckets in an octave.
    const fn octave_bits(self) -> u32 {
        match self {
            Resolution::Fine => 10,
            Resolution::Coarse => 7,
        }
    }

    /// The number of buckets up to the end of the octave that contains `bucket`.
    const fn buckets_to_end_of_octave(self, bucket: usize) -> usize {
        (bucket + 1).next_multiple_of(1 << self.octave_bits())
    }
}

/// The number of values per bucket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Buckets {
    resolution: Resolution,
    /// Covers the buckets in use, up to the end of an octave.
    counts: Vec<u64>,
}

/// The range of one bucket, and the number of values in it.
#[derive(Clone, Copy, Debug)]
pub(super) struct BucketCount {
    /// The least value that the bucket can hold.
    pub(super) first: u64,
    /// The greatest value that the bucket can hold.
    pub(super) last: u64,
    pub(super) count: u64,
}

impl Buckets {
    pub(super) fn new(resolution: Resolution) -> Buckets {
        Buckets {
            resolution,
            counts: Vec::new(),
        }
    }

    #[inline]
    pub(super) fn add(&mut self, value: u64, times: u64) {
        let bucket = self.resolution.bucket(value);
        if bucket >= self.counts.len() {
            self.grow(bucket);
        }
        self.counts[bucket] += times;
    }

    #[cold]
    fn grow(&mut self, bucket: usize) {
        let len = self.resolution.buckets_to_end_of_octave(bucket);
        self.counts.resize(len, 0);
    }

    /// Checks data that was read from a file. The buckets must have this resolution, must end with
    /// the octave of `highest` at the latest, and must have plausible counts.
    pub(super) fn is_valid_for(&self, resolution: Resolution, highest: u64) -> bool {
        let max_len = resolution.buckets_to_end_of_octave(resolution.bucket(highest));

        self.resolution == resolution
            && self.counts.len() <= max_len
            && self.counts.iter().all(|&count| count <= MAX_COUNT)
    }

    pub(super) fn merge(&mut self, other: &Buckets) {
        assert_eq!(self.resolution, other.resolution, "buckets differ");

        if other.counts.len() > self.counts.len() {
            self.counts.resize(other.counts.len(), 0);
        }
        for (count, other_count) in self.counts.iter_mut().zip(&other.counts) {
            *count += other_count;
        }
    }

    pub(super) fn resolution(&self) -> Resolution {
        self.resolution
    }

    pub(super) fn counts(&self) -> &[u64] {
        &self.counts
    }

    pub(super) fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The number of values in the bucket that contains `threshold` and in all lower buckets.
    pub(super) fn count_up_to(&self, threshold: u64) -> u64 {
        self.counts[..self.buckets_up_to(threshold)].iter().sum()
    }

    /// [`Buckets::count_up_to`] for each of the ascending `thresholds`, in one pass.
    pub(super) fn count_up_to_each(&self, thresholds: &[u64]) -> Vec<u64> {
        debug_assert!(thresholds.is_sorted());

        let mut totals = Vec::with_capacity(thresholds.len());
        let mut total = 0;
        let mut start = 0;
        for &threshold in thresholds {
            let end = self.buckets_up_to(threshold);
            total += self.counts[start..end].iter().sum::<u64>();
            totals.push(total);
            start = end;
        }
        totals
    }

    /// The number of stored buckets, up to and including the bucket that contains `threshold`.
    fn buckets_up_to(&self, threshold: u64) -> usize {
        (self.resolution.bucket(threshold) + 1).min(self.counts.len())
    }

    /// The bucket that contains the value of this rank, counted from 1; `None` if there are fewer
    /// values.
    pub(super) fn at_rank(&self, rank: u64) -> Option<BucketCount> {
        /// Sums of this many buckets use vector instructions.
        const LONG_STRIDE: usize = 32;

        let rank = rank.max(1);
        let mut bucket = 0;
        let mut values_before = 0;
        for stride in [LONG_STRIDE, 1] {
            for counts in self.counts[bucket..].chunks_exact(stride) {
                let values: u64 = counts.iter().sum();
                if values_before + values >= rank {
                    break;
                }
                bucket += stride;
                values_before += values;
            }
        }

        if bucket >= self.counts.len() {
            return None;
        }
        Some(self.bucket(bucket))
    }

    /// The non-empty buckets in ascending order.
    pub(super) fn non_empty(&self) -> impl Iterator<Item = BucketCount> + '_ {
        self.counts
            .iter()
            .enumerate()
            .filter(|&(_, &count)| count > 0)
            .map(|(index, _)| self.bucket(index))
    }

    fn bucket(&self, index: usize) -> BucketCount {
        BucketCount {
            first: self.resolution.begin(index),
            last: self.resolution.end(index) - 1,
            count: self.counts[index],
        }
    }

    /// The memory of the counts in bytes.
    #[cfg(test)]
    pub(super) fn memory(&self) -> usize {
        size_of_val(&self.counts[..])
    }
}
