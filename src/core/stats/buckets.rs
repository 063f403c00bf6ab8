//! Histogram of integers with buckets of bounded relative width.

use serde::{Deserialize, Serialize};

/// Relative width of the buckets.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Resolution {
    /// Within 0.1 % of the value.
    Fine,
    /// Within 1 % of the value; for data kept per location.
    Coarse,
}

/// The narrowest buckets are 512 units wide.
const UNIT_BITS: u32 = 9;

/// Upper limit of a plausible count per bucket; no trial has more events.
const MAX_COUNTED: u64 = 1 << 40;

/// Buckets of an HDR histogram (Tene, HdrHistogram): each octave has the same number of buckets.
/// Below the first octave, buckets are as wide as in it.
impl Resolution {
    const fn per_octave_bits(self) -> u32 {
        match self {
            Resolution::Fine => 10,
            Resolution::Coarse => 7,
        }
    }

    /// The bucket of a value.
    #[inline]
    pub const fn bucket(self, value: u64) -> usize {
        let bits = self.per_octave_bits();
        let units = value >> UNIT_BITS;
        let shift = (units >> bits | 1).ilog2();
        ((shift as usize) << bits) + (units >> shift) as usize
    }

    /// The exclusive end of a bucket, where the next one begins.
    pub const fn end(self, bucket: usize) -> u64 {
        let bits = self.per_octave_bits();
        let shift = (bucket as u64 >> bits).saturating_sub(1);
        let units = bucket as u64 - (shift << bits);
        ((units + 1) << shift) << UNIT_BITS
    }

    /// The greatest value in the bucket of `value`. Cumulative counts up to this value are exact.
    pub const fn bucket_max(self, value: u64) -> u64 {
        self.end(self.bucket(value)) - 1
    }

    /// The beginning of a bucket.
    pub const fn begin(self, bucket: usize) -> u64 {
        match bucket {
            0 => 0,
            _ => self.end(bucket - 1),
        }
    }
}

/// The number of values per bucket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Buckets {
    resolution: Resolution,
    /// Covers the buckets in use, up to the end of an octave.
    counts: Vec<u64>,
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

    /// Memory in bytes.
    #[cfg(test)]
    pub(super) fn memory(&self) -> usize {
        size_of_val(&self.counts[..])
    }

    #[cold]
    fn grow(&mut self, bucket: usize) {
        let octave = 1 << self.resolution.per_octave_bits();
        self.counts.resize((bucket + 1).next_multiple_of(octave), 0);
    }

    /// Whether these counts have this resolution and plausible values. Data read from a file may be
    /// invalid.
    pub(super) fn fits(&self, resolution: Resolution, highest: u64) -> bool {
        let octave = 1 << resolution.per_octave_bits();
        let max_len = (resolution.bucket(highest) + 1).next_multiple_of(octave);
        self.resolution == resolution
            && self.counts.len() <= max_len
            && self.counts.iter().all(|&count| count <= MAX_COUNTED)
    }

    pub(super) fn merge(&mut self, other: &Buckets) {
        assert_eq!(self.resolution, other.resolution, "buckets differ");
        if other.counts.len() > self.counts.len() {
            self.counts.resize(other.counts.len(), 0);
        }
        self.counts
            .iter_mut()
            .zip(&other.counts)
            .for_each(|(count, other_count)| *count += other_count);
    }

    pub(super) fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The number of values in all buckets up to that of `value`.
    pub(super) fn cumulative_count(&self, value: u64) -> u64 {
        let buckets = self.resolution.bucket(value) + 1;
        self.counts[..buckets.min(self.counts.len())].iter().sum()
    }

    /// The number of values in all buckets up to those of the ascending `values`.
    pub(super) fn cumulative_counts(&self, values: &[u64]) -> Vec<u64> {
        debug_assert!(values.is_sorted());
        let (mut counted, mut cumulative) = (0, 0);
        let up_to = |&value: &u64| {
            let end = (self.resolution.bucket(value) + 1).min(self.counts.len());
            cumulative += self.counts[counted..end].iter().sum::<u64>();
            counted = end;
            cumulative
        };
        values.iter().map(up_to).collect()
    }

    /// The bucket that contains the value of this rank, counted from 1. The search begins at the
    /// bucket `from`, before which there are `below` values, and moves both to the result.
    pub(super) fn advance_to_rank(
        &self,
        rank: u64,
        from: &mut usize,
        below: &mut u64,
    ) -> Option<Bucket> {
        // Sums of many buckets use vector instructions.
        for step in [32, 1] {
            for sum in self.counts[*from..]
                .chunks_exact(step)
                .map(|counts| counts.iter().sum::<u64>())
            {
                if *below + sum >= rank.max(1) {
                    break;
                }
                (*from, *below) = (*from + step, *below + sum);
            }
        }
        (*from < self.counts.len()).then(|| self.bucket(*from))
    }

    /// The non-empty buckets in ascending order.
    pub(super) fn non_empty(&self) -> impl Iterator<Item = Bucket> + '_ {
        self.counts
            .iter()
            .enumerate()
            .filter(|&(_, &count)| count > 0)
            .map(|(index, _)| self.bucket(index))
    }

    fn bucket(&self, index: usize) -> Bucket {
        let (begin, end) = (self.resolution.begin(index), self.resolution.end(index));
        Bucket {
            begin,
            last: end - 1,
            count: self.counts[index],
        }
    }
}

/// A non-empty bucket.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bucket {
    pub(super) begin: u64,
    /// The greatest value in the bucket.
    pub(super) last: u64,
    pub(super) count: u64,
}
