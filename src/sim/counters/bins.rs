//! Compact accumulators for ratios, ratios by age, and duration distributions.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use edgelag_base::math::pow;
use edgelag_base::{Duration, array};
use edgelag_stats::{EvenSplit, Resolution};

use super::smoothing::Divisible;
use super::{Merge, merge_fields};

/// A ratio stored as two counts, such as stale reads out of all reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Fraction {
    /// The numerator, such as the number of stale reads.
    pub hits: u64,
    /// The total number of observations (the denominator).
    pub of: u64,
}

merge_fields!(Fraction { hits, of });

impl Fraction {
    /// Records one observation.
    #[inline]
    pub fn count(&mut self, hit: bool) {
        self.count_weighted(hit, 1);
    }

    /// Records `weight` identical observations.
    #[inline]
    pub(crate) fn count_weighted(&mut self, hit: bool, weight: u64) {
        self.hits += u64::from(hit) * weight;
        self.of += weight;
    }

    /// Returns `(hits, total)`, the order that proportion estimators expect.
    pub fn as_pair(self) -> (u64, u64) {
        (self.hits, self.of)
    }
}

impl Divisible for Fraction {
    fn portion(&self, split: EvenSplit) -> Fraction {
        Fraction {
            hits: split.split_count(self.hits),
            of: split.split_count(self.of),
        }
    }
}

/// A ratio broken down by age, such as the time since a key's last commit. Uses eight log-spaced
/// bins per decade, starting at 1 ms.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgeBins {
    #[serde(with = "array")]
    bins: [Fraction; AgeBins::COUNT],
}

merge_fields!(AgeBins { bins });

const AGE_BINS_PER_DECADE: f64 = 8.0;

/// Enough bounds to span eight decades, from 1 ms to about 28 hours inclusive.
const AGE_BOUND_COUNT: usize = 65;

/// Inclusive upper bounds for the age bins, in nanoseconds. Bound `i` is 1 ms · 10^(i/8), rounded
/// down.
static AGE_BOUNDS: LazyLock<BinBounds> = LazyLock::new(|| {
    let decades = (0..AGE_BOUND_COUNT).map(|bin| bin as f64 / AGE_BINS_PER_DECADE);
    let bounds = decades.map(|decade| (1e6 * pow(10.0, decade)) as u64);
    BinBounds::new(bounds.collect())
});

impl Default for AgeBins {
    fn default() -> AgeBins {
        AgeBins {
            bins: [Fraction::default(); AgeBins::COUNT],
        }
    }
}

impl AgeBins {
    /// The number of bins, including the final overflow bin.
    pub(crate) const COUNT: usize = AGE_BOUND_COUNT + 1;

    /// Returns the bin index for `age`.
    #[inline]
    pub(crate) fn bin(age: Duration) -> usize {
        AGE_BOUNDS.bin_index(age.as_nanos())
    }

    /// Records a weighted observation in the bin for `age`.
    #[inline]
    pub(crate) fn count(&mut self, age: Duration, hit: bool, weight: u64) {
        self.bins[AgeBins::bin(age)].count_weighted(hit, weight);
    }

    /// Yields each bin's geometric midpoint, in seconds, and its fraction.
    pub fn iter(&self) -> impl Iterator<Item = (f64, Fraction)> + '_ {
        self.bins
            .iter()
            .enumerate()
            .map(|(bin, &fraction)| (midpoint_secs(bin as f64), fraction))
    }

    /// Yields bins like [`AgeBins::iter`], but at half the resolution. Bin 0 stands alone, and the
    /// rest merge in pairs: 1 with 2, 3 with 4, and so on.
    pub fn pairs(&self) -> impl Iterator<Item = (f64, Fraction)> + '_ {
        let first = (midpoint_secs(0.0), self.bins[0]);

        let pairs = self.bins[1..].chunks(2).enumerate().map(|(index, pair)| {
            let mut sum = Fraction::default();
            for bin in pair {
                sum.merge(bin);
            }

            let lower_bin = 2 * index + 1;
            (midpoint_secs(lower_bin as f64 + 0.5), sum)
        });

        std::iter::once(first).chain(pairs)
    }
}

/// Returns an age bin's geometric midpoint in seconds. A fractional `bin` interpolates between
/// bins.
fn midpoint_secs(bin: f64) -> f64 {
    1e-3 * pow(10.0, (bin - 0.5) / AGE_BINS_PER_DECADE)
}

/// A coarse duration histogram with five log-spaced buckets (*steps*) per decade, starting at 1 µs.
/// Step 0 holds near-zero durations.
///
/// Unlike [`Histogram`](edgelag_stats::Histogram), it is small enough to keep several per location.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LogHistogram {
    /// Per-step counts, grown on demand to fit the longest recorded duration.
    counts: Vec<u64>,
}

merge_fields!(LogHistogram { counts });

/// Each step's inclusive upper bound in nanoseconds, up to about three years. Longer durations are
/// clamped to the last step.
///
/// The bounds align with [`Resolution::Fine`] bucket boundaries, so cumulative counts match a fine
/// histogram exactly.
static STEP_BOUNDS: LazyLock<BinBounds> = LazyLock::new(|| {
    const STEPS_PER_DECADE: u32 = 5;
    // The steps span 10^3 ns to 10^17 ns.
    const FIRST_DECADE: u32 = 3;
    const LAST_DECADE: u32 = 17;

    let mut bounds = vec![Resolution::Fine.bucket_max(0)];
    for step in FIRST_DECADE * STEPS_PER_DECADE..=LAST_DECADE * STEPS_PER_DECADE {
        let nanos = pow(10.0, f64::from(step) / f64::from(STEPS_PER_DECADE));
        bounds.push(Resolution::Fine.bucket_max(nanos as u64));
    }
    BinBounds::new(bounds)
});

impl LogHistogram {
    /// Records `count` occurrences of `duration`.
    pub fn record_times(&mut self, duration: Duration, count: u64) {
        let last_step = STEP_BOUNDS.bounds.len() - 1;
        let step = STEP_BOUNDS.bin_index(duration.as_nanos()).min(last_step);

        if step >= self.counts.len() {
            self.counts.resize(step + 1, 0);
        }
        self.counts[step] += count;
    }

    /// Returns the number of recorded durations.
    pub fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// Returns the cumulative count up to and including `step`.
    pub fn count_up_to(&self, step: usize) -> u64 {
        self.counts.iter().take(step + 1).sum()
    }

    /// Yields the indices of nonempty histogram bins in ascending order.
    pub fn steps(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.counts.len()).filter(|&step| self.counts[step] > 0)
    }

    /// Returns the inclusive upper bound of `step`. Step 0 reports zero, even though it holds all
    /// durations under 512 ns.
    pub fn upper_bound(step: usize) -> Duration {
        if step == 0 {
            Duration::ZERO
        } else {
            Duration::from_nanos(STEP_BOUNDS.bounds[step])
        }
    }

    /// Returns `true` if the bucket count doesn't exceed the length of `STEP_BOUNDS`.
    pub(super) fn is_valid(&self) -> bool {
        self.counts.len() <= STEP_BOUNDS.bounds.len()
    }
}

/// Sorted upper bounds with a lookup table that finds a value's bin in constant time.
///
/// The table splits each *octave* (power-of-two range) into four equal *quarters*. For example, the
/// quarters of `64..128` start at 64, 80, 96, and 112. Each quarter must contain at most one bound.
struct BinBounds {
    bounds: Vec<u64>,
    /// The number of bin bounds below each quarter-octave (64 octaves × 4).
    bounds_below_quarter: [u8; 256],
}

impl BinBounds {
    fn new(bounds: Vec<u64>) -> BinBounds {
        let bounds_below_quarter = std::array::from_fn(|quarter| {
            let start = quarter_start(quarter);
            bounds.partition_point(|&bound| bound < start) as u8
        });

        BinBounds {
            bounds,
            bounds_below_quarter,
        }
    }

    /// Returns the bin index for `value`, which equals the number of bounds strictly below it.
    #[inline]
    fn bin_index(&self, value: u64) -> usize {
        let below = usize::from(self.bounds_below_quarter[quarter_index(value)]);

        // A quarter octave holds at most one bin boundary, so one comparison finds the bin.
        let exceeds_next = self.bounds.get(below).is_some_and(|&bound| bound < value);
        below + usize::from(exceeds_next)
    }
}

/// Returns `value`'s quarter-octave bucket: 4 × ⌊log₂ value⌋, plus the two bits after the highest
/// set bit. Values 0 through 3 have too few bits, so they share buckets with 4 through 7.
#[inline]
fn quarter_index(value: u64) -> usize {
    let octave = (value | 4).ilog2();
    let quarter_in_octave = (value >> (octave - 2)) % 4;
    4 * octave as usize + quarter_in_octave as usize
}

/// Returns the smallest value in a quarter-octave bucket. Valid only from octave 2 (`4..8`) up.
fn quarter_start(quarter: usize) -> u64 {
    let octave = quarter / 4;
    let highest_three_bits = 4 + quarter as u64 % 4;
    highest_three_bits << octave.saturating_sub(2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_stats::Histogram;

    #[test]
    fn cumulative_counts_match_fine_histogram() {
        let mut values = Vec::new();
        for bits in 0..50 {
            let power: u64 = 1 << bits;
            values.extend([power - 1, power, power + power / 3]);
        }
        for &bound in &STEP_BOUNDS.bounds[..60] {
            values.extend([bound, bound + 1]);
        }

        let mut histogram = LogHistogram::default();
        let mut fine = Histogram::new(Resolution::Fine);
        for value in values {
            histogram.record_times(Duration::from_nanos(value), 1);
            fine.record(value);
        }

        assert_eq!(histogram.count(), fine.count());
        for (step, &bound) in STEP_BOUNDS.bounds.iter().enumerate() {
            let expected = fine.count_up_to(bound);
            assert_eq!(histogram.count_up_to(step), expected, "{step}");
        }

        assert_eq!(LogHistogram::upper_bound(0), Duration::ZERO);
        assert_eq!(LogHistogram::upper_bound(1), Duration::from_nanos(1_023));
        assert_eq!(LogHistogram::upper_bound(6), Duration::from_nanos(10_239));
    }

    /// Checks the counts and midpoint of merged bins. Expected values are derived by hand: bins 1
    /// and 2 span 1 ms to 10^(1/4) ms.
    #[test]
    fn pairs_sum_adjacent_bins() {
        let mut bins = AgeBins::default();
        for micros in [500, 1_100, 1_400, 2_000] {
            bins.count(Duration::from_nanos(micros * 1_000), micros > 1_200, 1);
        }

        let (ages, pairs): (Vec<f64>, Vec<Fraction>) = bins.pairs().unzip();
        assert_eq!(pairs[0], Fraction { hits: 0, of: 1 });
        assert_eq!(pairs[1], Fraction { hits: 1, of: 2 });
        assert_eq!(pairs[2], Fraction { hits: 1, of: 1 });
        assert!((ages[1] / 1e-3 - 10_f64.powf(0.125)).abs() < 1e-9);

        let pair_total: u64 = pairs.iter().map(|pair| pair.of).sum();
        let bin_total: u64 = bins.iter().map(|(_, bin)| bin.of).sum();
        assert_eq!(pair_total, bin_total);
    }

    /// Compares the table lookup with a binary search at every bound ± 1, at powers of two, and at
    /// the `u64` extremes.
    #[test]
    fn bin_lookup_matches_binary_search() {
        for table in [&*AGE_BOUNDS, &*STEP_BOUNDS] {
            let mut values = vec![0, 3, u64::MAX];
            values.extend((0..63).map(|bits| 1 << bits));
            for &bound in &table.bounds {
                values.extend([bound - 1, bound, bound + 1]);
            }

            for value in values {
                let expected = table.bounds.partition_point(|&bound| bound < value);
                assert_eq!(table.bin_index(value), expected, "{value}");
            }
        }
    }
}
