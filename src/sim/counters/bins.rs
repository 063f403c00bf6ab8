//! Fractions, fractions by age, and a logarithmic histogram of durations.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use edgelag_base::math::pow;
use edgelag_base::{Duration, array};
use edgelag_stats::{EvenSplit, Resolution};

use super::smoothing::Divisible;
use super::{Merge, merge_fields};

/// How many of some observations have a property, such as stale reads among all reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Fraction {
    /// Number of observations with the property.
    pub hits: u64,
    /// Number of all observations.
    pub of: u64,
}

merge_fields!(Fraction { hits, of });

impl Fraction {
    /// Counts one observation.
    #[inline]
    pub fn count(&mut self, hit: bool) {
        self.count_weighted(hit, 1);
    }

    /// Counts an observation several times.
    #[inline]
    pub(crate) fn count_weighted(&mut self, hit: bool, weight: u64) {
        self.hits += u64::from(hit) * weight;
        self.of += weight;
    }

    /// The hits and the total, in the order in which estimates of shares take them.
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

/// Fractions by age, in logarithmic bins: eight per decade from 1 ms on.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgeBins {
    #[serde(with = "array")]
    bins: [Fraction; AgeBins::COUNT],
}

merge_fields!(AgeBins { bins });

const AGE_BINS_PER_DECADE: f64 = 8.0;

/// Eight decades, from 1 ms to about 28 hours, with both ends.
const AGE_BOUND_COUNT: usize = 65;

/// Upper bounds of the age bins in nanoseconds: 1 ms · 10^(i/8), rounded down.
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
    /// Number of bins. The last one has no upper bound.
    pub(crate) const COUNT: usize = AGE_BOUND_COUNT + 1;

    /// The index of the bin that contains an age.
    #[inline]
    pub(crate) fn bin(age: Duration) -> usize {
        AGE_BOUNDS.bin_index(age.as_nanos())
    }

    /// Counts an observation of this age.
    #[inline]
    pub(crate) fn count(&mut self, age: Duration, hit: bool, weight: u64) {
        self.bins[AgeBins::bin(age)].count_weighted(hit, weight);
    }

    /// The bins, each with the geometric mean of its bounds in seconds.
    pub fn iter(&self) -> impl Iterator<Item = (f64, Fraction)> + '_ {
        self.bins
            .iter()
            .enumerate()
            .map(|(bin, &fraction)| (midpoint_secs(bin as f64), fraction))
    }

    /// Like [`AgeBins::iter`] at half the resolution. Bin 0 stays alone; bins 1 and 2 are merged,
    /// then bins 3 and 4, and so on.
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

/// The geometric middle of an age bin in seconds. A fractional index lies between two bins.
fn midpoint_secs(bin: f64) -> f64 {
    1e-3 * pow(10.0, (bin - 0.5) / AGE_BINS_PER_DECADE)
}

/// A logarithmic histogram of durations, with five steps per decade from one microsecond on. Step 0
/// counts durations of about zero.
///
/// It is much smaller than a [`Histogram`](edgelag_stats::Histogram), so each location can have
/// some.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LogHistogram {
    /// Covers the steps up to the longest recorded duration.
    counts: Vec<u64>,
}

merge_fields!(LogHistogram { counts });

/// The longest duration of each step in nanoseconds, up to three years. The last step also counts
/// all longer durations. Each bound is the end of a bucket of [`Resolution::Fine`], so a fine
/// histogram has exactly the same count up to that bound.
static STEP_BOUNDS: LazyLock<BinBounds> = LazyLock::new(|| {
    const STEPS_PER_DECADE: u32 = 5;
    // From 10^3 ns to 10^17 ns.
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
    /// Counts a duration several times.
    pub fn record_times(&mut self, duration: Duration, count: u64) {
        let last_step = STEP_BOUNDS.bounds.len() - 1;
        let step = STEP_BOUNDS.bin_index(duration.as_nanos()).min(last_step);

        if step >= self.counts.len() {
            self.counts.resize(step + 1, 0);
        }
        self.counts[step] += count;
    }

    /// The number of recorded durations.
    pub fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// The number of durations up to the end of a step.
    pub fn count_up_to(&self, step: usize) -> u64 {
        self.counts.iter().take(step + 1).sum()
    }

    /// The steps with a count above zero, in ascending order.
    pub fn steps(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.counts.len()).filter(|&step| self.counts[step] > 0)
    }

    /// The longest duration of a step. Returns zero for the first step, although it contains all
    /// durations below 512 ns.
    pub fn upper_bound(step: usize) -> Duration {
        if step == 0 {
            Duration::ZERO
        } else {
            Duration::from_nanos(STEP_BOUNDS.bounds[step])
        }
    }

    /// Whether the number of steps is valid.
    pub(super) fn is_valid(&self) -> bool {
        self.counts.len() <= STEP_BOUNDS.bounds.len()
    }
}

/// Ascending upper bounds of bins, with a table that finds the bin of a number without a search.
///
/// The table divides each *octave*, the numbers from one power of two to the next, into four equal
/// *quarters*. No quarter may contain more than one bound.
struct BinBounds {
    bounds: Vec<u64>,
    /// For each quarter of the 64 octaves, the number of bounds below it.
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

    /// The index of the bin of a number, which is the number of bounds below it.
    #[inline]
    fn bin_index(&self, value: u64) -> usize {
        let below = usize::from(self.bounds_below_quarter[quarter_index(value)]);

        // Only the next bound can lie in the same quarter.
        let exceeds_next = self.bounds.get(below).is_some_and(|&bound| bound < value);
        below + usize::from(exceeds_next)
    }
}

/// The index of the quarter that contains a number: its octave, then the two bits after its highest
/// one. Numbers below 4 have no such bits, and share the quarters of 4 to 7.
#[inline]
fn quarter_index(value: u64) -> usize {
    let octave = (value | 4).ilog2();
    let quarter_in_octave = (value >> (octave - 2)) % 4;
    4 * octave as usize + quarter_in_octave as usize
}

/// The smallest number of a quarter, from the octave of 4 on.
fn quarter_start(quarter: usize) -> u64 {
    let octave = quarter / 4;
    let highest_three_bits = 4 + quarter as u64 % 4;
    highest_three_bits << octave.saturating_sub(2)
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_stats::Histogram;

    /// A fine histogram gives the same count at each step.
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

    /// By hand: bins 1 and 2 contain the ages from 1 ms to 10^(1/4) ms.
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

    /// Compares the fast lookup with a search over all bounds: at, before and after each bound, and
    /// at the ends of the range.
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
