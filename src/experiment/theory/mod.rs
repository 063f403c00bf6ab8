//! Values that follow from formulas, beside the estimates of the simulation. Only scenarios with a
//! shape that a formula describes have any.

mod caches;
mod clients;
mod limited_caches;
mod lost_updates;
mod order_statistics;
mod queues;
mod quorums;

use super::{EVERYWHERE, Row};
use edgelag_core::base::NamespaceIx;
use edgelag_core::case::Case;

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
    namespace: String,
    location: String,
    op: &'static str,
    metric: &'static str,
    stat: &'static str,
    value: f64,
    formula: Formula,
}

impl Expected {
    /// A value of a namespace over all locations.
    fn of(
        case: &Case,
        at: NamespaceIx,
        key: [&'static str; 3],
        value: f64,
        formula: Formula,
    ) -> Expected {
        let (namespace, location) = (case.namespaces[at].name.clone(), EVERYWHERE.to_owned());
        let [op, metric, stat] = key;
        Expected {
            namespace,
            location,
            op,
            metric,
            stat,
            value,
            formula,
        }
    }
}

/// The estimates of a case for which a formula is known. `rows` are the estimates of the case.
pub fn beside_theory(case: &Case, rows: &[Row]) -> Vec<TheoryRow> {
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
        .filter_map(|expected| beside(&expected, rows))
        .collect()
}

fn beside(expected: &Expected, rows: &[Row]) -> Option<TheoryRow> {
    let row = rows.iter().find(|row| {
        (&row.namespace, &row.location) == (&expected.namespace, &expected.location)
            && (row.op, row.metric, row.stat) == (expected.op, expected.metric, expected.stat)
    })?;
    let error = row.spread.standard_error();
    Some(TheoryRow {
        simulated: row.clone(),
        theory: expected.value,
        deviation: error.map(|error| (row.estimate.value - expected.value) / error),
        formula: expected.formula,
    })
}
