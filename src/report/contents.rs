//! Input data for tables and charts.

use edgelag_experiment::{Comparison, ExperimentResults};
use edgelag_model::case::{Case, SweepAxis};
use edgelag_scenario::AnyOf;

/// An output file, as `(name, contents)`.
pub type ResultFile = (String, Vec<u8>);

/// A borrowed view of a run's results and the scenario details needed to present them.
#[derive(Clone, Copy, Debug)]
pub struct Report<'a> {
    /// The scenario name, derived from the file name.
    pub scenario: &'a str,
    /// The scenario title, which may be empty.
    pub title: &'a str,
    /// Estimates, curves, and threshold checks.
    pub(crate) results: &'a ExperimentResults,
    /// The differences between variants, if the run compares them.
    pub comparison: Option<&'a Comparison>,
    /// Every case in the scenario, including cases with no results.
    pub(crate) cases: &'a [Case],
    /// The sweep axes. Empty if the scenario has no sweep.
    pub(crate) axes: &'a [SweepAxis],
    /// The groups of cases that differ only in which location fails, or when.
    pub(crate) any_of: &'a [AnyOf],
}

impl std::ops::Deref for Report<'_> {
    type Target = ExperimentResults;

    fn deref(&self) -> &ExperimentResults {
        self.results
    }
}
