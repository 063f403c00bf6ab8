//! The data from which tables and charts are made.

use edgelag_experiment::{Comparison, ExperimentResults};
use edgelag_model::case::{Case, SweepAxis};

/// A result file: its name and its content.
pub type ResultFile = (String, Vec<u8>);

/// The data of a report.
#[derive(Clone, Copy, Debug)]
pub struct Report<'a> {
    /// The name of the scenario, from its file name.
    pub scenario: &'a str,
    /// The title; may be empty.
    pub title: &'a str,
    /// The estimates, curves and checks of thresholds.
    pub(crate) results: &'a ExperimentResults,
    /// The differences of the variants, if they are compared.
    pub comparison: Option<&'a Comparison>,
    /// All cases of the scenario, also those without results.
    pub(crate) cases: &'a [Case],
    /// The axes of a sweep; empty without one.
    pub(crate) axes: &'a [SweepAxis],
}

impl std::ops::Deref for Report<'_> {
    type Target = ExperimentResults;

    fn deref(&self) -> &ExperimentResults {
        self.results
    }
}
