//! Counts of integers in buckets of bounded relative width.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize, Serializer};

use super::EvenSplit;

/// The narrowest buckets are 2^9 = 512 wide. This width is called a unit.
const UNIT_BITS: u32 = 9;

/// Upper limit of a plausible number of values in a histogram: no trial stands for more operations.
pub(crate) const MAX_COUNT: u128 = 1 << 52;

/// A histogram lists its buckets until it has had this many additions. Then it gets an array of all
/// buckets, which is faster, but takes up to 100 kB for times of seconds.
const MAX_SPARSE_INSERTIONS: u32 = 256;

/// Relative width of the buckets.
///
/// The buckets are laid out as in an HDR histogram (Tene, HdrHistogram). An *octave* is the range
/// from one power of two to the next. Each octave has the same number of buckets, so its buckets
/// are twice as wide as the buckets of the octave before. No bucket is narrower than 512, so all
/// small values lie in buckets of that width.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// Within 0.1% of the value.
    Fine,
    /// Within 1% of the value; for data kept per location.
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
    pub const fn start(self, bucket: usize) -> u64 {
        if bucket == 0 { 0 } else { self.end(bucket - 1) }
    }

    /// The exclusive end of a bucket, where the next one begins.
    pub(crate) const fn end(self, bucket: usize) -> u64 {
        let octave_bits = self.octave_bits();
        let octave = (bucket as u64 >> octave_bits).saturating_sub(1);
        let start_in_widths = bucket as u64 - (octave << octave_bits);
        let end_in_units = (start_in_widths + 1) << octave;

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
    const fn dense_len(self, bucket: usize) -> usize {
        (bucket + 1).next_multiple_of(1 << self.octave_bits())
    }
}

/// The number of values per bucket.
///
/// Many histograms hold few values, or were read from a file and only get asked. They list their
/// non-empty buckets, and the others have an array. Nothing outside shows which it is.
#[derive(Clone, Deserialize)]
#[serde(from = "SparseRepr")]
pub(crate) struct Buckets {
    resolution: Resolution,
    /// How often values were added to `listed`.
    additions: u32,
    /// Empty, or covers the buckets in use up to the end of an octave.
    counts: Vec<u64>,
    /// While `counts` is empty: the indices of the non-empty buckets, ascending, with their counts.
    listed: Vec<(usize, u64)>,
}

/// The form in which [`Buckets`] are stored and printed.
#[derive(Debug, Serialize, Deserialize)]
struct SparseRepr {
    resolution: Resolution,
    listed: Vec<(usize, u64)>,
}

impl From<SparseRepr> for Buckets {
    fn from(SparseRepr { resolution, listed }: SparseRepr) -> Buckets {
        Buckets {
            listed,
            ..Buckets::new(resolution)
        }
    }
}

impl Serialize for Buckets {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.to_sparse().serialize(serializer)
    }
}

impl fmt::Debug for Buckets {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_sparse().fmt(formatter)
    }
}

/// The range of one bucket, and the number of values in it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BucketCount {
    /// The least value that the bucket can hold.
    pub(crate) first: u64,
    /// The greatest value that the bucket can hold.
    pub(crate) last: u64,
    pub(crate) count: u64,
}

/// The values in one bucket of a histogram, represented by a single value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CountedValue {
    pub value: u64,
    pub count: u64,
}

impl Buckets {
    pub(crate) fn new(resolution: Resolution) -> Buckets {
        Buckets {
            resolution,
            additions: 0,
            counts: Vec::new(),
            listed: Vec::new(),
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, value: u64, times: u64) {
        self.add_to_bucket(self.resolution.bucket(value), times);
    }

    #[inline]
    fn add_to_bucket(&mut self, bucket: usize, times: u64) {
        match self.counts.get_mut(bucket) {
            Some(count) => *count += times,
            None => self.add_slow(bucket, times),
        }
    }

    #[cold]
    fn add_slow(&mut self, bucket: usize, times: u64) {
        if times == 0 {
            return;
        }
        if self.additions == MAX_SPARSE_INSERTIONS {
            self.grow_array(bucket);
            self.counts[bucket] += times;
            return;
        }

        self.additions += 1;
        match self
            .listed
            .binary_search_by_key(&bucket, |&(index, _)| index)
        {
            Ok(position) => self.listed[position].1 += times,
            Err(position) => self.listed.insert(position, (bucket, times)),
        }
    }

    /// Makes the array cover a bucket, and moves the listed buckets into it.
    fn grow_array(&mut self, bucket: usize) {
        let listed = std::mem::take(&mut self.listed);
        let highest = listed.last().map_or(bucket, |&(last, _)| last.max(bucket));

        let len = self.resolution.dense_len(highest);
        self.counts.resize(len, 0);
        for (index, count) in listed {
            self.counts[index] = count;
        }
    }

    /// Checks data that was read from a file. The buckets must have this resolution, must end with
    /// the octave of `highest` at the latest, and must have plausible counts.
    pub(crate) fn is_valid_for(&self, resolution: Resolution, highest: u64) -> bool {
        let max_len = resolution.dense_len(resolution.bucket(highest));
        let total: u128 = self.counts().map(|(_, count)| u128::from(count)).sum();

        let is_plausible = |(index, count)| index < max_len && count > 0;

        self.resolution == resolution
            && self.listed.is_sorted_by(|a, b| a.0 < b.0)
            && self.counts().all(is_plausible)
            && total <= MAX_COUNT
    }

    /// A portion of the values, which are dealt in ascending order.
    pub(crate) fn portion(&self, portion: EvenSplit) -> Buckets {
        let mut buckets = Buckets::new(self.resolution);
        let mut count_below = 0;
        for (index, count) in self.counts() {
            buckets.add_to_bucket(
                index,
                portion.split_count(count_below + count) - portion.split_count(count_below),
            );
            count_below += count;
        }
        buckets
    }

    pub(crate) fn merge(&mut self, other: &Buckets) {
        assert_eq!(self.resolution, other.resolution, "buckets differ");

        for (index, count) in other.counts() {
            self.add_to_bucket(index, count);
        }
    }

    pub(crate) fn resolution(&self) -> Resolution {
        self.resolution
    }

    /// The indices of the non-empty buckets in ascending order, with their counts.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (usize, u64)> + '_ {
        self.counts
            .iter()
            .copied()
            .enumerate()
            .filter(|&(_, count)| count > 0)
            .chain(self.listed.iter().copied())
    }

    fn to_sparse(&self) -> SparseRepr {
        SparseRepr {
            resolution: self.resolution,
            listed: self.counts().collect(),
        }
    }

    pub(crate) fn count(&self) -> u64 {
        self.count_in(0..usize::MAX)
    }

    /// The number of values in the buckets with these indices.
    pub(crate) fn count_in(&self, buckets: Range<usize>) -> u64 {
        if !self.counts.is_empty() {
            let clamp = |index: usize| index.min(self.counts.len());
            return self.counts[clamp(buckets.start)..clamp(buckets.end)]
                .iter()
                .sum();
        }

        let position = |bucket| self.listed.partition_point(|&(index, _)| index < bucket);
        let listed = &self.listed[position(buckets.start)..position(buckets.end)];
        listed.iter().map(|&(_, count)| count).sum()
    }

    /// The number of values in the bucket that contains `threshold` and in all lower buckets.
    pub(crate) fn count_up_to(&self, threshold: u64) -> u64 {
        self.count_in(0..self.resolution.bucket(threshold) + 1)
    }

    /// [`Buckets::count_up_to`] for each of the ascending `thresholds`, in one pass.
    pub(crate) fn count_up_to_each(&self, thresholds: &[u64]) -> Vec<u64> {
        debug_assert!(thresholds.is_sorted());

        let mut totals = Vec::with_capacity(thresholds.len());
        let mut total = 0;
        let mut start = 0;
        for &threshold in thresholds {
            let end = self.resolution.bucket(threshold) + 1;
            total += self.count_in(start..end);
            totals.push(total);
            start = end;
        }
        totals
    }

    /// The bucket that contains the value of this rank, counted from 1; `None` if there are fewer
    /// values.
    pub(crate) fn at_rank(&self, rank: u64) -> Option<BucketCount> {
        /// Sums of this many buckets use vector instructions.
        const LONG_STRIDE: usize = 32;

        let rank = rank.max(1);
        let mut values_before = 0;
        for &(index, count) in &self.listed {
            values_before += count;
            if values_before >= rank {
                return Some(self.bucket(index, count));
            }
        }

        let mut bucket = 0;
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
        Some(self.bucket(bucket, self.counts[bucket]))
    }

    /// The non-empty buckets in ascending order.
    pub(crate) fn non_empty(&self) -> impl Iterator<Item = BucketCount> + '_ {
        self.counts()
            .map(|(index, count)| self.bucket(index, count))
    }

    pub(crate) fn bucket(&self, index: usize, count: u64) -> BucketCount {
        BucketCount {
            first: self.resolution.start(index),
            last: self.resolution.end(index) - 1,
            count,
        }
    }

    /// The memory of the counts in bytes.
    #[cfg(test)]
    pub(crate) fn heap_bytes(&self) -> usize {
        size_of_val(&self.counts[..]) + size_of_val(&self.listed[..])
    }
}
