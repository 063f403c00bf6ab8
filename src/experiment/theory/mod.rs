//! Values that follow from formulas, beside the estimates of the simulation. Only scenarios with a
//! shape that a formula describes have any.

mod caches;
mod clients;
mod limited_caches;
mod lost_updates;
mod order_statistics;
mod queues;
mod quorums;

use crate::scope::Scope;
use crate::summary::{CaseSummary, Row};
use edgelag_core::base::NamespaceIx;
use edgelag_core::case::{Case, Measure};

/// A formula.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Formula {
    /// The expression.
    pub expression: &'static str,
    /// The meaning of its symbols.
    pub symbols: &'static str,
    /// Where it comes from.
    pub source: &'static str,
}

/// An estimate beside the value that a formula gives.
#[derive(Clone, PartialEq, Debug)]
pub struct TheoryRow {
    /// The estimate of the simulation.
    pub simulated: Row,
    /// The value of the formula, in the same unit.
    pub theory: f64,
    /// The estimate minus the value of the formula, in standard errors; `None` if the error is
    /// unknown.
    pub deviation: Option<f64>,
    /// The formula.
    pub formula: Formula,
}

/// A value that follows from a formula, with the row of the summary that estimates it.
#[derive(Clone, Debug)]
struct Expected {
    scope: Scope,
    measure: Measure,
    value: f64,
    formula: Formula,
}

impl Expected {
    /// A value of a namespace over all locations.
    fn of(
        case: &Case,
        at: NamespaceIx,
        measure: Measure,
        value: f64,
        formula: Formula,
    ) -> Expected {
        Expected {
            scope: Scope::of_namespace(&case.namespaces[at].name),
            measure,
            value,
            formula,
        }
    }
}

/// The estimates of a case for which a formula is known.
pub fn beside_theory(case: &Case, summary: &CaseSummary) -> Vec<TheoryRow> {
    // The value for the middle of uncertain numbers is not the mean over all futures.
    if !case.uncertainty.inputs.is_empty() {
        return Vec::new();
    }
    let namespaces = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    let expected = namespaces.flat_map(|at| {
        let parts = [
            caches::expected(case, at),
            limited_caches::expected(case, at),
            quorums::expected(case, at),
            lost_updates::expected(case, at),
        ];
        parts.into_iter().flatten().flatten()
    });
    let expected = expected.chain(queues::expected(case).into_iter().flatten());
    expected
        .filter_map(|expected| beside(&expected, summary))
        .collect()
}

fn beside(expected: &Expected, summary: &CaseSummary) -> Option<TheoryRow> {
    let row = summary.get(&expected.scope, expected.measure)?;
    let error = row.variation.standard_error();
    Some(TheoryRow {
        simulated: row.clone(),
        theory: expected.value,
        deviation: error.map(|error| (row.estimate.value - expected.value) / error),
        formula: expected.formula,
    })
}
