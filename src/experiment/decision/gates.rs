//! Evaluates gates: pass, fail or inconclusive.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use crate::summary::{CaseSummary, Row};
use edgelag_core::case::{
    Case, EACH_LOCATION, GateCondition, GateOperator, MetricName, RowSelection, Stat,
};
use edgelag_core::stats::{Estimate, additional_trials_needed};

/// The verdict of a gate for one row of the summary.
#[derive(Clone, PartialEq, Debug)]
pub struct GateResult {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The gate.
    pub gate: GateCondition,
    /// The row; `None` if no row matches the gate.
    pub row: Option<Row>,
    /// The number of trials behind the verdict.
    pub trials: u32,
    /// The verdict.
    pub verdict: GateVerdict,
    /// The approximate number of further trials for a conclusive verdict; `None` if conclusive or
    /// unknown.
    pub more_trials: Option<u64>,
}

edgelag_core::named! {
    /// The verdict of a gate.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, JsonSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum GateVerdict {
        /// The whole confidence interval meets the bound.
        Pass = "pass",
        /// The confidence interval contains the bound, or there is no interval.
        Inconclusive = "inconclusive",
        /// The whole confidence interval violates the bound.
        Fail = "fail",
    }
}

impl GateVerdict {
    /// A symbol for tables.
    pub fn symbol(self) -> &'static str {
        match self {
            GateVerdict::Pass => "✓",
            GateVerdict::Fail => "✗",
            GateVerdict::Inconclusive => "?",
        }
    }
}

/// The overall verdict of several gates; `None` without gates.
pub fn overall_verdict<'r>(
    results: impl IntoIterator<Item = &'r GateResult>,
) -> Option<GateVerdict> {
    results.into_iter().map(|result| result.verdict).max()
}

/// Evaluates the gates of a case: one verdict for each matching row, in the order of gates and
/// rows.
pub(crate) fn evaluate_gates(case: &Case, trials: u32, summary: &CaseSummary) -> Vec<GateResult> {
    case.gates
        .iter()
        .flat_map(|gate| evaluate_gate(gate, &case.label, trials, summary))
        .collect()
}

fn evaluate_gate(
    gate: &GateCondition,
    case: &str,
    trials: u32,
    summary: &CaseSummary,
) -> Vec<GateResult> {
    let result = |row: Option<&Row>, verdict, more_trials| GateResult {
        case: case.to_owned(),
        gate: gate.clone(),
        row: row.cloned(),
        trials: row.map_or(trials, |row| row.estimate.trials),
        verdict,
        more_trials,
    };
    let results: Vec<GateResult> = summary
        .selected(&gate.rows)
        .into_iter()
        .map(|row| {
            let verdict = verdict(gate, &row.estimate);
            let more_trials = (verdict == GateVerdict::Inconclusive)
                .then(|| additional_trials_needed(&row.estimate, &row.variation, gate.bound))
                .flatten();
            result(Some(row), verdict, more_trials)
        })
        .collect();
    // A location without answers has no latency. Its gate is inconclusive, as if it were named.
    let silent: Vec<GateResult> = silent_locations(&gate.rows, summary)
        .into_iter()
        .map(|location| {
            let rows = RowSelection {
                location: Some(location.to_owned()),
                ..gate.rows.clone()
            };
            let gate = GateCondition {
                rows,
                ..gate.clone()
            };
            GateResult {
                gate,
                ..result(None, GateVerdict::Inconclusive, None)
            }
        })
        .collect();
    let results = [results, silent].concat();
    // Without a row, the gate is inconclusive.
    if results.is_empty() {
        vec![result(None, GateVerdict::Inconclusive, None)]
    } else {
        results
    }
}

/// The locations at which the selected operations begin, but which have no selected row, if the
/// selection is for each location.
pub(super) fn silent_locations<'r>(
    selection: &RowSelection,
    summary: &'r CaseSummary,
) -> BTreeSet<&'r str> {
    if selection.location.as_deref() != Some(EACH_LOCATION) {
        return BTreeSet::new();
    }

    let selected = summary.selected(selection);
    let with_row: BTreeSet<&str> = selected.iter().filter_map(|row| row.location()).collect();

    summary
        .of_metric(MetricName::Availability)
        .filter(|row| row.has_namespace_and_op_of(selection))
        .filter_map(Row::location)
        .filter(|name| !with_row.contains(name))
        .collect()
}

fn verdict(gate: &GateCondition, estimate: &Estimate) -> GateVerdict {
    // Observed counts and maxima are exact and need no interval.
    let is_exact = gate.operator == GateOperator::Equal || gate.rows.stat == Stat::Max;
    let (lo, hi) = match (estimate.interval, is_exact) {
        (_, true) => (estimate.value, estimate.value),
        (Some(interval), false) => interval,
        (None, false) => return GateVerdict::Inconclusive,
    };
    match (holds(gate, lo), holds(gate, hi)) {
        (true, true) => GateVerdict::Pass,
        (false, false) => GateVerdict::Fail,
        _ => GateVerdict::Inconclusive,
    }
}

/// Whether a value meets the condition of a gate.
pub(super) fn holds(gate: &GateCondition, value: f64) -> bool {
    match gate.operator {
        GateOperator::Less => value < gate.bound,
        GateOperator::LessOrEqual => value <= gate.bound,
        GateOperator::Greater => value > gate.bound,
        GateOperator::GreaterOrEqual => value >= gate.bound,
        GateOperator::Equal => value == gate.bound,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gate(operator: GateOperator, bound: f64, stat: Stat) -> GateCondition {
        let metric = MetricName::Latency.definition();
        let rows = RowSelection {
            metric,
            namespace: None,
            location: None,
            op: None,
            stat,
        };
        GateCondition {
            text: String::new(),
            rows,
            operator,
            bound,
        }
    }

    /// The interval 1 to 2 with bounds below, inside and above it, and at its ends.
    #[test]
    fn a_gate_is_inconclusive_if_the_interval_contains_its_bound() {
        use GateVerdict::{Fail, Inconclusive, Pass};
        let estimate = Estimate {
            value: 1.5,
            interval: Some((1.0, 2.0)),
            trials: 5,
            n: 9,
        };
        let verdicts = |operator| {
            [0.5, 1.0, 1.5, 2.0, 2.5]
                .map(|bound| verdict(&gate(operator, bound, Stat::P99), &estimate))
        };
        assert_eq!(
            verdicts(GateOperator::Less),
            [Fail, Fail, Inconclusive, Inconclusive, Pass]
        );
        assert_eq!(
            verdicts(GateOperator::LessOrEqual),
            [Fail, Inconclusive, Inconclusive, Pass, Pass]
        );
        assert_eq!(
            verdicts(GateOperator::Greater),
            [Pass, Inconclusive, Inconclusive, Fail, Fail]
        );
        assert_eq!(
            verdicts(GateOperator::GreaterOrEqual),
            [Pass, Pass, Inconclusive, Inconclusive, Fail]
        );
    }
}
