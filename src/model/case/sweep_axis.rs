//! Describes swept parameters for use in tables and charts.

/// One swept scenario key and the values it takes.
#[derive(Clone, PartialEq, Debug)]
pub struct SweepAxis {
    /// The key's full dotted path.
    pub path: String,
    /// The display name, shortened to the last path component when that's unambiguous.
    pub name: String,
    /// The values as written in the scenario.
    pub values: Vec<String>,
    /// The values converted to the base unit. Empty if any value is non-numeric or the units
    /// differ.
    pub numbers: Vec<f64>,
    /// The base unit: `s`, `1/s`, `B`, or `1`.
    pub unit: &'static str,
    /// Maps each of the scenario's cases to an index into `values`.
    pub indices: Vec<usize>,
}
