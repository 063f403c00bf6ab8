//! The keys that a sweep varies, for tables and charts.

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
    /// Whether a logarithmic scale fits better: all values are positive, and the largest is at
    /// least twenty times the smallest.
    pub fn suits_log_scale(&self) -> bool {
        let (smallest, largest) = self
            .numbers
            .iter()
            .fold((f64::MAX, f64::MIN), |(lo, hi), &at| {
                (lo.min(at), hi.max(at))
            });
        smallest > 0.0 && largest >= 20.0 * smallest
    }

    /// The index of the value in a case, if the axes after this one have `values_after`
    /// combinations.
    pub fn position(&self, case: usize, values_after: usize) -> usize {
        case / values_after.max(1) % self.values.len().max(1)
    }
}
