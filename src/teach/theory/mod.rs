//! Compares simulation estimates with closed-form predictions.
//!
//! Each analytical model checks its own assumptions, and makes no predictions for a case that
//! violates them.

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

/// A closed-form expression, as displayed in reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Formula {
    /// The right-hand side, such as `λ / (cμ)`.
    pub(crate) expression: &'static str,
    /// Definitions for the symbols in `expression`.
    pub(crate) symbols: &'static str,
    /// A citation or a derivation sketch.
    pub(crate) source: &'static str,
}

/// A simulation estimate paired with its closed-form prediction.
#[derive(Clone, PartialEq, Debug)]
pub struct TheoryRow {
    /// The summary row that holds the simulation estimate.
    pub simulated: SummaryRow,
    /// The predicted value, in the same unit as the estimate.
    pub theory: f64,
    /// The z-score, `(estimate - theory) / standard error`, or `None` if the standard error is zero
    /// or unknown.
    pub deviation: Option<f64>,
    /// The formula that produced `theory`.
    pub(crate) formula: Formula,
}

/// A closed-form prediction for the summary row that `scope` and `metric` identify.
#[derive(Clone, Debug)]
struct Expected {
    scope: Scope,
    metric: MetricKey,
    value: f64,
    formula: Formula,
}

impl Expected {
    /// Creates a prediction for `namespace`, aggregated across locations.
    fn new(namespace: &Namespace, metric: MetricKey, value: f64, formula: Formula) -> Expected {
        Expected {
            scope: Scope::for_namespace(&namespace.name),
            metric,
            value,
            formula,
        }
    }

    /// Pairs this prediction with the matching estimate. Returns `None` if `summary` has no such
    /// row.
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

/// Evaluates every formula that applies to `case` and pairs each prediction with its estimate in
/// `summary`.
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
