//! The keys that a sweep varies, for tables and charts.

/// Values get a logarithmic scale if the largest is at least this many times the smallest.
const MIN_RATIO_FOR_LOG_SCALE: f64 = 20.0;

/// A key that a sweep varies.
#[derive(Clone, PartialEq, Debug)]
pub struct SweepAxis {
    /// The dotted key.
    pub path: String,
    /// Its name in labels: the last part of the path if that is unique.
    pub name: String,
    /// Its values as written in the scenario.
    pub values: Vec<String>,
    /// Its values as numbers in the base unit; empty if any value is not a number or the units
    /// differ.
    pub numbers: Vec<f64>,
    /// The base unit: `s`, `1/s`, `B` or `1`.
    pub unit: &'static str,
}

impl SweepAxis {
    /// Whether a logarithmic scale fits better: all values are positive, and far apart.
    pub fn suits_log_scale(&self) -> bool {
        let smallest = self.numbers.iter().copied().fold(f64::MAX, f64::min);
        let largest = self.numbers.iter().copied().fold(f64::MIN, f64::max);

        smallest > 0.0 && largest >= MIN_RATIO_FOR_LOG_SCALE * smallest
    }

    /// The index in `values` of this key's value in a case.
    ///
    /// Cases are numbered like an odometer, with the last axis turning fastest.
    /// `later_combinations` is the product of the numbers of values of all later axes.
    pub fn position(&self, case: usize, later_combinations: usize) -> usize {
        (case / later_combinations.max(1)) % self.values.len().max(1)
    }
}
