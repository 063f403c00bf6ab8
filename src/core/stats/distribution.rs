//! A distribution of integers, stored as counts in buckets of bounded relative width.

use serde::{Deserialize, Serialize};

use super::buckets::{Bucket, Buckets, Resolution};

/// A histogram of nanoseconds or other integers, with exact count, sum, minimum and maximum. Values
/// below 512 share a bucket.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Histogram {
    buckets: Buckets,
    sum: u128,
    min: u64,
    max: u64,
}

impl Default for Histogram {
    fn default() -> Histogram {
        Histogram::new(Resolution::Fine)
    }
}

/// Greater values are recorded as this value: 2^62 ns.
const HIGHEST: u64 = 1 << 62;

impl Histogram {
    /// An empty distribution.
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
        let value = value.min(HIGHEST);
        self.buckets.add(value, 1);
        self.sum += u128::from(value);
        self.update_extremes(value);
    }

    /// Updates the extremes. Branches are faster than unconditional writes, because new extremes
    /// are rare.
    #[inline]
    fn update_extremes(&mut self, value: u64) {
        if value < self.min {
            self.min = value;
        }
        if value > self.max {
            self.max = value;
        }
    }

    /// Counts `value` several times.
    pub fn record_times(&mut self, value: u64, times: u64) {
        if times == 0 {
            return;
        }
        let value = value.min(HIGHEST);
        self.buckets.add(value, times);
        self.sum += u128::from(value) * u128::from(times);
        self.update_extremes(value);
    }

    /// Adds all counts of another distribution.
    pub fn merge(&mut self, other: &Histogram) {
        self.buckets.merge(&other.buckets);
        self.sum += other.sum;
        self.min = self.min.min(other.min);
        self.max = self.max.max(other.max);
    }

    /// Whether it can be merged with others of this resolution. Data read from a file may be
    /// invalid.
    pub fn fits(&self, resolution: Resolution) -> bool {
        self.buckets.fits(resolution, HIGHEST) && (self.min <= self.max || self.count() == 0)
    }

    /// The number of values.
    pub fn count(&self) -> u64 {
        self.buckets.count()
    }

    /// The exact sum of the values.
    pub fn sum(&self) -> u128 {
        self.sum
    }

    /// The exact maximum; `None` if empty.
    pub fn max(&self) -> Option<u64> {
        (self.min <= self.max).then_some(self.max)
    }

    /// The exact minimum; `None` if empty.
    pub fn min(&self) -> Option<u64> {
        (self.min <= self.max).then_some(self.min)
    }

    /// The least value that at least `share` of the values do not exceed. Returns the middle of its
    /// bucket, within the exact extremes; `None` if empty.
    pub fn quantile(&self, share: f64) -> Option<u64> {
        let rank = (share * self.count() as f64).ceil() as u64;
        self.buckets
            .advance_to_rank(rank, &mut 0, &mut 0)
            .map(|bucket| self.middle(bucket))
    }

    /// The middle of a bucket. For the first bucket it is the minimum, usually 0.
    fn middle(&self, bucket: Bucket) -> u64 {
        let middle = match bucket.begin {
            0 => self.min,
            begin => begin.midpoint(bucket.last),
        };
        middle.clamp(self.min, self.max)
    }

    /// Quantiles at ascending shares, interpolated within buckets. They change with every value,
    /// while [`Histogram::quantile`] changes in steps of a bucket. Returns nothing if the
    /// distribution is empty.
    pub fn smooth_quantiles(&self, shares: &[f64]) -> Vec<f64> {
        debug_assert!(shares.is_sorted());
        let count = self.count() as f64;
        let (mut from, mut below) = (0, 0);
        let quantile = |share: &f64| {
            let rank = share * count;
            let Some(bucket) =
                self.buckets
                    .advance_to_rank(rank.ceil() as u64, &mut from, &mut below)
            else {
                return self.max as f64;
            };
            let (low, high, in_bucket) = self.range(bucket);
            low + (high - low) * (rank - below as f64) / in_bucket
        };
        shares
            .iter()
            .filter(|_| count > 0.0)
            .map(quantile)
            .collect()
    }

    /// The number of values at or below each of the ascending `values`, interpolated within
    /// buckets.
    pub fn smooth_counts(&self, values: &[f64]) -> Vec<f64> {
        debug_assert!(values.is_sorted());
        let mut remaining = values.iter().copied().peekable();
        let mut counts = Vec::with_capacity(values.len());
        let mut below = 0.0;
        for (low, high, in_bucket) in self.buckets.non_empty().map(|bucket| self.range(bucket)) {
            while let Some(value) = remaining.next_if(|&value| value < high) {
                let fraction = if value < low {
                    0.0
                } else {
                    (value - low) / (high - low)
                };
                counts.push(below + fraction * in_bucket);
            }
            below += in_bucket;
        }
        counts.extend(remaining.map(|_| below));
        counts
    }

    /// The ends of a bucket within the exact extremes, and its count. All values of the first
    /// bucket are treated as its minimum, usually 0.
    fn range(&self, Bucket { begin, last, count }: Bucket) -> (f64, f64, f64) {
        let (low, high) = match begin {
            0 => (self.min, self.min),
            begin => (begin.max(self.min), last.min(self.max)),
        };
        (low as f64, high as f64, count as f64)
    }

    /// The number of values in buckets up to that of `value`. This is exact if `value` is the last
    /// one of its bucket; see [`Resolution::bucket_max`].
    pub fn count_up_to(&self, value: u64) -> u64 {
        self.buckets.cumulative_count(value)
    }

    /// As [`Histogram::count_up_to`], for ascending values.
    pub fn counts_up_to(&self, values: &[u64]) -> Vec<u64> {
        self.buckets.cumulative_counts(values)
    }

    /// The non-empty buckets in ascending order, as pairs of middle value and count.
    pub fn buckets(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.buckets
            .non_empty()
            .map(|bucket| (self.middle(bucket), bucket.count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The q-quantile of 1..=100_000 is ceil(q · 100_000).
    #[test]
    fn quantiles_lie_within_the_promised_error() {
        for (resolution, error) in [(Resolution::Fine, 0.001), (Resolution::Coarse, 0.01)] {
            let mut distribution = Histogram::new(resolution);
            (1..=100_000u64).for_each(|v| distribution.record(v * 1_000));
            for share in [0.001, 0.5, 0.9, 0.99, 0.999, 1.0] {
                let expected = (share * 100_000.0f64).ceil() * 1_000.0;
                let actual = distribution.quantile(share).unwrap() as f64;
                assert!(
                    (actual / expected - 1.0).abs() <= error,
                    "{share}: {actual} for {expected}"
                );
            }
        }
    }

    /// By hand: values from 0 to 999 ms in steps of 1 ms; half of them are below 500 ms.
    #[test]
    fn smooth_counts_invert_smooth_quantiles() {
        let mut distribution = Histogram::new(Resolution::Fine);
        (0..1000u64).for_each(|v| distribution.record(v * 1_000_000));
        let quantiles = distribution.smooth_quantiles(&[0.25, 0.5, 0.99]);
        for (actual, expected) in quantiles.iter().zip([250e6, 500e6, 990e6]) {
            assert!(
                (actual / expected - 1.0).abs() < 0.005,
                "{actual} for {expected}"
            );
        }
        let counts = distribution.smooth_counts(&quantiles);
        for (actual, expected) in counts.iter().zip([250.0, 500.0, 990.0f64]) {
            assert!((actual - expected).abs() < 1e-6, "{actual} for {expected}");
        }
    }

    /// Also for values beyond the greatest one, and for several in one bucket.
    #[test]
    fn cumulative_counts_of_many_values_are_those_of_each() {
        let mut distribution = Histogram::new(Resolution::Fine);
        (0..1000u64).for_each(|v| distribution.record(v * v * 1_000));
        let values = [0, 1, 511, 512, 5_000, 70_000_000, 70_000_001, 1 << 40];
        let expected: Vec<u64> = values
            .iter()
            .map(|&value| distribution.count_up_to(value))
            .collect();
        assert_eq!(distribution.counts_up_to(&values), expected);
    }

    #[test]
    fn the_full_time_range_needs_less_than_1_mib() {
        let mut distribution = Histogram::new(Resolution::Fine);
        distribution.record(1);
        distribution.record(u64::MAX);
        assert!(distribution.buckets.memory() < 1 << 20);
        assert_eq!(distribution.quantile(1.0), Some(HIGHEST));
    }
}
