//! Log-linear histogram buckets, which cover a huge value range with bounded relative error.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize, Serializer};

use super::EvenSplit;

/// Log2 of the minimum bucket width. Bucket arithmetic works in units of 2^9 = 512.
const UNIT_BITS: u32 = 9;

/// Sanity limit on a histogram's total count. No trial represents more operations than this.
pub(crate) const MAX_COUNT: u128 = 1 << 52;

/// Number of insertions after which a histogram switches from a sparse list to a dense array. The
/// array is faster, but takes up to 100 kB once durations reach seconds.
const MAX_SPARSE_INSERTIONS: u32 = 256;

/// A histogram's precision, expressed as relative bucket width.
///
/// The layout follows Tene's HdrHistogram. Every *octave* (the range between consecutive powers of
/// two) has the same number of buckets, so the bucket width doubles with each octave. The width
/// never drops below 512, so small values have a fixed absolute error instead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// Relative error of at most 0.1%.
    Fine,
    /// Relative error of at most 1%. Saves memory where histograms are numerous, such as one per
    /// location.
    Coarse,
}

impl Resolution {
    /// Returns the index of the bucket containing `value`.
    #[inline]
    pub const fn bucket(self, value: u64) -> usize {
        let octave_bits = self.octave_bits();
        let units = value >> UNIT_BITS;
        // Buckets in octave n (zero-based) are 2^n units wide.
        let octave = ((units >> octave_bits) | 1).ilog2();

        ((octave as usize) << octave_bits) + (units >> octave) as usize
    }

    /// Returns the inclusive lower bound of `bucket`.
    pub const fn start(self, bucket: usize) -> u64 {
        if bucket == 0 { 0 } else { self.end(bucket - 1) }
    }

    /// Returns the exclusive upper bound of `bucket`.
    pub(crate) const fn end(self, bucket: usize) -> u64 {
        let octave_bits = self.octave_bits();
        let octave = (bucket as u64 >> octave_bits).saturating_sub(1);
        let start_in_widths = bucket as u64 - (octave << octave_bits);
        let end_in_units = (start_in_widths + 1) << octave;

        end_in_units << UNIT_BITS
    }

    /// Rounds `value` up to the largest value in its bucket, where cumulative counts are exact.
    pub const fn bucket_max(self, value: u64) -> u64 {
        self.end(self.bucket(value)) - 1
    }

    /// Returns log2 of the number of buckets per octave.
    const fn octave_bits(self) -> u32 {
        match self {
            Resolution::Fine => 10,
            Resolution::Coarse => 7,
        }
    }

    /// Returns the array length needed to hold `bucket`, rounded up to a whole octave.
    const fn dense_len(self, bucket: usize) -> usize {
        (bucket + 1).next_multiple_of(1 << self.octave_bits())
    }
}

/// Per-bucket counts, stored as either a sparse list or a dense array.
///
/// Many histograms hold only a few values, or are loaded from disk and never modified. These stay
/// sparse to save memory. The representation is invisible to callers.
#[derive(Clone, Deserialize)]
#[serde(from = "SparseRepr")]
pub(crate) struct Buckets {
    resolution: Resolution,
    /// Number of insertions into `listed` so far.
    additions: u32,
    /// Dense counts, padded to a whole octave. Empty in sparse mode.
    counts: Vec<u64>,
    /// Sparse `(index, count)` pairs for non-empty buckets, sorted by index. Empty in dense mode.
    listed: Vec<(usize, u64)>,
}

/// The serialized and `Debug` representation of [`Buckets`].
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

/// A bucket's value range and count.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BucketCount {
    /// Inclusive lower bound.
    pub(crate) first: u64,
    /// Inclusive upper bound.
    pub(crate) last: u64,
    pub(crate) count: u64,
}

/// A histogram bucket, summarized as a representative value and a count.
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

    /// Grows the dense array to include `bucket`, and moves any sparse entries into it.
    fn grow_array(&mut self, bucket: usize) {
        let listed = std::mem::take(&mut self.listed);
        let highest = listed.last().map_or(bucket, |&(last, _)| last.max(bucket));

        let len = self.resolution.dense_len(highest);
        self.counts.resize(len, 0);
        for (index, count) in listed {
            self.counts[index] = count;
        }
    }

    /// Validates deserialized buckets. They must use `resolution`, be sorted, have plausible
    /// counts, and not extend past the octave containing `highest`.
    pub(crate) fn is_valid_for(&self, resolution: Resolution, highest: u64) -> bool {
        let max_len = resolution.dense_len(resolution.bucket(highest));
        let total: u128 = self.counts().map(|(_, count)| u128::from(count)).sum();

        let is_plausible = |(index, count)| index < max_len && count > 0;

        self.resolution == resolution
            && self.listed.is_sorted_by(|a, b| a.0 < b.0)
            && self.counts().all(is_plausible)
            && total <= MAX_COUNT
    }

    /// Splits the recorded values round-robin, in ascending order, and returns `portion`'s share.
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

    /// Iterates over the non-empty buckets as `(index, count)` pairs, in ascending order.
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

    /// Sums the counts over a range of bucket indices.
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

    /// Returns the cumulative count through the bucket containing `threshold`.
    pub(crate) fn count_up_to(&self, threshold: u64) -> u64 {
        self.count_in(0..self.resolution.bucket(threshold) + 1)
    }

    /// Computes [`Buckets::count_up_to`] for all `thresholds` in one pass. They must be sorted.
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

    /// Returns the bucket holding the `rank`-th smallest value (one-based), or `None` if `rank`
    /// exceeds the count.
    pub(crate) fn at_rank(&self, rank: u64) -> Option<BucketCount> {
        /// Chunk size for the coarse scan, large enough for the sum to vectorize.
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

    /// Iterates over the non-empty buckets in ascending order.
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

    #[cfg(test)]
    pub(crate) fn heap_bytes(&self) -> usize {
        size_of_val(&self.counts[..]) + size_of_val(&self.listed[..])
    }
}
