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
    /// For each case of the scenario, the index of its value in `values`.
    pub indices: Vec<usize>,
}
