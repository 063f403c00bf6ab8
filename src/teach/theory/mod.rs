//! Values that follow from formulas, beside the estimates of the simulation. Only scenarios with a
//! shape that a formula describes have any.

mod caches;
mod clients;
mod cycles;
mod limited_caches;
mod lost_updates;
mod order_statistics;
mod queues;
mod quorums;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{CaseSummary, Scope, SummaryRow};
use edgelag_model::case::{Case, MetricKey, Namespace};

const NANOS_PER_SECOND: f64 = 1e9;

/// A closed form, as reports print it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Formula {
    /// The right-hand side, such as `λ / (cμ)`.
    pub(crate) expression: &'static str,
    /// The meaning of its symbols.
    pub(crate) symbols: &'static str,
    /// The publication, or the idea of the derivation.
    pub(crate) source: &'static str,
}

/// An estimate beside the value that a formula gives.
#[derive(Clone, PartialEq, Debug)]
pub struct TheoryRow {
    /// The estimate of the simulation.
    pub simulated: SummaryRow,
    /// The value of the formula, in the same unit.
    pub theory: f64,
    /// The estimate minus the value of the formula, in standard errors; `None` if the error is
    /// unknown.
    pub deviation: Option<f64>,
    /// How `theory` was computed.
    pub(crate) formula: Formula,
}

/// A value that follows from a formula, with the row of the summary that estimates it.
#[derive(Clone, Debug)]
struct Expected {
    scope: Scope,
    metric: MetricKey,
    value: f64,
    formula: Formula,
}

impl Expected {
    /// A value of a namespace over all locations.
    fn new(namespace: &Namespace, metric: MetricKey, value: f64, formula: Formula) -> Expected {
        Expected {
            scope: Scope::for_namespace(&namespace.name),
            metric,
            value,
            formula,
        }
    }

    /// Pairs the value with its estimate; `None` if the summary has no such row.
    fn compare_with(&self, summary: &CaseSummary) -> Option<TheoryRow> {
        let row = summary.get(&self.scope, self.metric)?;
        let difference = row.estimate.value - self.value;
        let standard_error = row.variation.standard_error();

        Some(TheoryRow {
            simulated: row.clone(),
            theory: self.value,
            deviation: standard_error.map(|error| difference / error),
            formula: self.formula,
        })
    }
}

/// The estimates of a case for which a formula is known.
pub fn compare_with_theory(case: &Case, summary: &CaseSummary) -> Vec<TheoryRow> {
    let mut predictions = Vec::new();
    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        predictions.extend(caches::expected(case, index).unwrap_or_default());
        predictions.extend(limited_caches::expected(case, index));
        predictions.extend(quorums::expected(case, index).unwrap_or_default());
        predictions.extend(lost_updates::expected(case, index).unwrap_or_default());
    }
    predictions.extend(queues::expected(case).unwrap_or_default());

    predictions
        .iter()
        .filter_map(|prediction| prediction.compare_with(summary))
        .collect()
}
