//! Fractions, fractions by age, and a logarithmic histogram of durations.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::{Merge, merge_fields};
use crate::base::math::pow;
use crate::base::{Span, array};
use crate::stats::Resolution;

/// A count of hits among a number of observations.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Fraction {
    /// Number of hits.
    pub hits: u64,
    /// Number of observations.
    pub of: u64,
}
merge_fields!(Fraction { hits, of });

impl Fraction {
    /// Counts one observation.
    #[inline]
    pub fn count(&mut self, hit: bool) {
        self.hits += u64::from(hit);
        self.of += 1;
    }
}

/// Fractions by age, in logarithmic bins: eight per decade from 1 ms on.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgeBins {
    #[serde(with = "array")]
    bins: [Fraction; AgeBins::COUNT],
}
merge_fields!(AgeBins { bins });

/// Upper bounds of the bins in nanoseconds: 1 ms · 10^(i/8), rounded, up to about 28 hours.
const BOUNDS: usize = 65;
const PER_DECADE: f64 = 8.0;

static AGES: LazyLock<Bounds> = LazyLock::new(|| {
    Bounds::new((0..BOUNDS).map(|at| (1e6 * pow(10.0, at as f64 / PER_DECADE)) as u64))
});

/// Ascending upper bounds of bins, and a table for the search. No quarter of an octave contains
/// more than one bound.
struct Bounds {
    bounds: Vec<u64>,
    /// For each quarter of an octave, the number of bounds below it.
    first: [u8; 256],
}

impl Bounds {
    fn new(bounds: impl Iterator<Item = u64>) -> Bounds {
        let bounds: Vec<u64> = bounds.collect();
        let lowest = |quarter: u64| (quarter % 4 + 4) << (quarter / 4).saturating_sub(2);
        let below = |quarter| bounds.partition_point(|&bound| bound < lowest(quarter));
        let first = std::array::from_fn(|quarter| below(quarter as u64) as u8);
        Bounds { bounds, first }
    }

    /// The number of bounds below a number, which is the index of its bin.
    #[inline]
    fn below(&self, number: u64) -> usize {
        let below = usize::from(self.first[quarter(number)]);
        below + usize::from(self.bounds.get(below).is_some_and(|&bound| bound < number))
    }
}

/// The quarter of an octave that contains a number. Numbers below 4 count as one more octave.
#[inline]
fn quarter(number: u64) -> usize {
    let octave = (number | 4).ilog2();
    (octave as usize) << 2 | (number >> (octave - 2)) as usize & 3
}

impl Default for AgeBins {
    fn default() -> AgeBins {
        AgeBins {
            bins: [Fraction::default(); AgeBins::COUNT],
        }
    }
}

impl AgeBins {
    /// Counts one observation of this age.
    #[inline]
    pub fn count(&mut self, age: Span, hit: bool) {
        self.bins[AgeBins::bin(age)].count(hit);
    }

    /// Number of bins.
    pub const COUNT: usize = BOUNDS + 1;

    /// The bin of an age.
    #[inline]
    pub fn bin(age: Span) -> usize {
        AGES.below(age.as_nanos())
    }

    /// The bins, each with the geometric mean of its bounds in seconds.
    pub fn iter(&self) -> impl Iterator<Item = (f64, Fraction)> + '_ {
        self.bins
            .iter()
            .enumerate()
            .map(move |(at, &fraction)| (middle(at as f64), fraction))
    }

    /// The same at half the resolution: all bins but the first in pairs.
    pub fn pairs(&self) -> impl Iterator<Item = (f64, Fraction)> + '_ {
        let first = (middle(0.0), self.bins[0]);
        let pairs = self.bins[1..].chunks(2).enumerate().map(|(at, pair)| {
            let mut sum = Fraction::default();
            pair.iter().for_each(|bin| sum.merge(bin));
            (middle(2.0 * at as f64 + 1.5), sum)
        });
        std::iter::once(first).chain(pairs)
    }
}

/// The middle of a bin in seconds.
fn middle(bin: f64) -> f64 {
    1e-3 * pow(10.0, (bin - 0.5) / PER_DECADE)
}

/// A logarithmic histogram of durations, with five steps per decade from one microsecond on. Step 0
/// counts durations of about zero.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LogHistogram {
    /// Covers the steps up to the longest recorded duration.
    counts: Vec<u64>,
}
merge_fields!(LogHistogram { counts });

/// The longest duration of each step in nanoseconds, up to three years; the last step also counts
/// all longer ones. The values are ends of buckets of [`Resolution::Fine`], so both histograms give
/// the same counts.
static STEPS: LazyLock<Bounds> = LazyLock::new(|| {
    let steps = (0..=70).map(|step| pow(10.0, f64::from(90 + 6 * step) / 30.0) as u64);
    Bounds::new(
        std::iter::once(0)
            .chain(steps)
            .map(|step| Resolution::Fine.bucket_max(step)),
    )
});

impl LogHistogram {
    /// Counts a duration several times.
    pub fn record_times(&mut self, span: Span, times: u64) {
        let step = STEPS.below(span.as_nanos()).min(STEPS.bounds.len() - 1);
        if step >= self.counts.len() {
            self.counts.resize(step + 1, 0);
        }
        self.counts[step] += times;
    }

    /// Whether the number of steps is valid.
    pub(super) fn fits(&self) -> bool {
        self.counts.len() <= STEPS.bounds.len()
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
        self.counts
            .iter()
            .enumerate()
            .filter(|&(_, &count)| count > 0)
            .map(|(step, _)| step)
    }

    /// The longest duration of a step. Returns zero for the first step, although it contains all
    /// durations below 512 ns.
    pub fn at(step: usize) -> Span {
        if step == 0 {
            Span::ZERO
        } else {
            Span::from_nanos(STEPS.bounds[step])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::Histogram;

    /// A fine distribution gives the same count at each step.
    #[test]
    fn the_logarithmic_histogram_agrees_with_a_fine_distribution() {
        let (mut histogram, mut fine) = (LogHistogram::default(), Histogram::new(Resolution::Fine));
        let values =
            (0..50).flat_map(|bits| [(1u64 << bits) - 1, 1 << bits, (1 << bits) + (1 << bits) / 3]);
        for value in values.chain(STEPS.bounds[..60].iter().flat_map(|&step| [step, step + 1])) {
            histogram.record_times(Span::from_nanos(value), 1);
            fine.record(value);
        }
        assert_eq!(histogram.count(), fine.count());
        for step in 0..STEPS.bounds.len() {
            assert_eq!(
                histogram.count_up_to(step),
                fine.count_up_to(STEPS.bounds[step]),
                "{step}"
            );
        }
        assert_eq!(
            (
                LogHistogram::at(0),
                LogHistogram::at(1),
                LogHistogram::at(6)
            ),
            (
                Span::ZERO,
                Span::from_nanos(1_023),
                Span::from_nanos(10_239)
            )
        );
    }

    /// By hand: bins 1 and 2 contain the ages from 1 ms to 10^(1/4) ms.
    #[test]
    fn a_pair_of_bins_has_the_counts_of_both() {
        let mut bins = AgeBins::default();
        for micros in [500, 1_100, 1_400, 2_000] {
            bins.count(Span::from_nanos(micros * 1_000), micros > 1_200);
        }
        let pairs: Vec<(f64, Fraction)> = bins.pairs().take(3).collect();
        let counts: Vec<(u64, u64)> = pairs.iter().map(|(_, pair)| (pair.hits, pair.of)).collect();
        assert_eq!(counts, [(0, 1), (1, 2), (1, 1)]);
        assert!((pairs[1].0 / 1e-3 - 10f64.powf(0.125)).abs() < 1e-9);
        let all = |pairs: &mut dyn Iterator<Item = (f64, Fraction)>| {
            pairs.map(|(_, f)| f.of).sum::<u64>()
        };
        assert_eq!(all(&mut bins.pairs()), all(&mut bins.iter()));
    }

    /// Compares the fast lookup with a search over all bounds: at, before and after each bound, and
    /// at the ends of the range.
    #[test]
    fn the_bin_lookup_agrees_with_a_search_over_all_bounds() {
        for table in [&*AGES, &*STEPS] {
            let around = |&bound: &u64| [bound - 1, bound, bound + 1];
            let powers = (0..63).map(|bits| 1 << bits);
            for number in table
                .bounds
                .iter()
                .flat_map(around)
                .chain(powers)
                .chain([0, 3, u64::MAX])
            {
                let below = table.bounds.partition_point(|&bound| bound < number);
                assert_eq!(table.below(number), below, "{number}");
            }
        }
    }
}
