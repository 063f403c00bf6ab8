//! The verdicts of the gates: sentences for people.

use std::cmp::Ordering;

use indexmap::IndexMap;
use itertools::Itertools;

use crate::Report;
use crate::text::format::{format_estimate, row_formatter};
use edgelag_core::base::limits::TRIALS;
use edgelag_core::case::{GateOperator, Stat};
use edgelag_experiment::{GateResult, GateVerdict, Row};

/// The order of two results of a gate, such as those of two locations: the greater one is worse.
pub(crate) fn by_badness(a: &GateResult, b: &GateResult) -> Ordering {
    let excess = |result: &GateResult| {
        let above = result.row.as_ref().map_or(f64::NEG_INFINITY, |row| {
            row.estimate.value - result.gate.bound
        });
        match result.gate.operator {
            GateOperator::Less | GateOperator::LessOrEqual => above,
            GateOperator::Greater | GateOperator::GreaterOrEqual => -above,
            GateOperator::Equal => above.abs(),
        }
    };
    a.verdict
        .cmp(&b.verdict)
        .then_with(|| excess(a).total_cmp(&excess(b)))
}

/// With more verdicts than this, they are listed by gate.
const MAX_LINES: usize = 24;
/// Of more verdicts on one gate than this, only the worst is listed, with the counts.
const MAX_OF_GATE: usize = 3;
/// Of more cases with the same verdict than this, only the count is listed.
const MAX_NAMES: usize = 6;

/// The verdicts, one line for each estimate; if there are many, one line for each gate.
pub(crate) fn gates(report: &Report) -> Vec<String> {
    let line = |results: &[GateResult]| {
        let worst = results.iter().max_by(|a, b| by_badness(a, b));
        let worst = worst.expect("a part of a list is not empty");
        let case = if worst.case.is_empty() {
            String::new()
        } else {
            format!("{}: ", worst.case)
        };
        let (symbol, verdict) = (worst.verdict.symbol(), worst.verdict.name());
        let counts = match results.len() {
            1 => String::new(),
            _ => format!("; the worst of {}", counts(results)),
        };
        format!(
            "{symbol} {verdict}: {case}`{}` ({}{counts})",
            worst.gate.text,
            explain(worst)
        )
    };
    let is_same =
        |a: &GateResult, b: &GateResult| (&a.case, &a.gate.text) == (&b.case, &b.gate.text);
    let of_gate = report.gates.chunk_by(is_same);
    let groups: Vec<&[GateResult]> = of_gate
        .flat_map(|results| {
            results.chunks(if results.len() > MAX_OF_GATE {
                results.len()
            } else {
                1
            })
        })
        .collect();
    if groups.len() > MAX_LINES {
        verdicts_by_gate(&report.gates)
    } else {
        groups.into_iter().map(line).collect()
    }
}

/// The measured value, and the reason if the verdict is inconclusive.
pub(crate) fn explain(gate_result: &GateResult) -> String {
    let parts = [
        measured_value(gate_result),
        inconclusive_reason(gate_result),
    ];
    parts.into_iter().filter(|part| !part.is_empty()).join("; ")
}

/// The location and value of the metric.
pub(crate) fn measured_value(gate_result: &GateResult) -> String {
    let Some(row) = &gate_result.row else {
        let place = gate_result
            .gate
            .rows
            .single_location()
            .map_or_else(String::new, |name| format!(" for {name}"));
        return format!("no data{place}: summary.csv has no matching row");
    };
    let scope: Vec<&str> = [
        row.scope().namespace_or_star(),
        row.location().unwrap_or(""),
        row.op().name(),
    ]
    .into_iter()
    .filter(|part| !part.is_empty())
    .collect();
    format!(
        "{}: {}",
        scope.join(" · "),
        format_estimate(&row.estimate, row_formatter(row))
    )
}

/// The reason for an inconclusive verdict; empty for other verdicts.
fn inconclusive_reason(
    GateResult {
        verdict,
        row,
        more_trials,
        ..
    }: &GateResult,
) -> String {
    if *verdict != GateVerdict::Inconclusive {
        return String::new();
    }
    match (row, more_trials) {
        (None, _) => String::new(),
        (_, Some(1)) => "about 1 more trial needed".to_owned(),
        (_, Some(more)) if *more > u64::from(TRIALS) => {
            "too close to the bound to decide".to_owned()
        }
        (_, Some(more)) => format!("about {more} more trials needed"),
        (Some(row), None) => why_no_interval(row).unwrap_or_default().to_owned(),
    }
}

/// Why an estimate has no interval, with the remedy; `None` if it has one.
pub(crate) fn why_no_interval(row: &Row) -> Option<&'static str> {
    row.estimate
        .interval
        .is_none()
        .then_some(match (row.stat(), row.estimate.trials) {
            (Stat::Max, _) => "a maximum has no confidence interval; use a percentile",
            (_, 1) => "a single trial gives no confidence interval",
            _ => "too few values above this percentile in each trial; use a longer horizon",
        })
}

/// The same for a gate that is inconclusive for this reason.
pub(crate) fn missing_interval(result: &GateResult) -> Option<&'static str> {
    why_no_interval(
        result
            .row
            .as_ref()
            .filter(|_| result.verdict == GateVerdict::Inconclusive)?,
    )
}

/// The cases by verdict, one line for each gate. With a single case, the counts of verdicts.
fn verdicts_by_gate(gates: &[GateResult]) -> Vec<String> {
    let mut by_gate: IndexMap<&str, Vec<GateResult>> = IndexMap::new();
    for result in gates {
        by_gate
            .entry(&result.gate.text)
            .or_default()
            .push(result.clone());
    }
    let line = |(gate, results): (&str, Vec<GateResult>)| {
        let reason = results
            .iter()
            .find_map(missing_interval)
            .map_or_else(String::new, |why| format!(" ({why})"));
        if results.iter().all(|result| result.case == results[0].case) {
            return format!("`{gate}`: {}{reason}", counts(&results));
        }
        let mut cases: [Vec<&str>; 4] = Default::default();
        for of_case in results.chunk_by(|a, b| a.case == b.case) {
            let has_data = of_case.iter().any(|result| result.row.is_some());
            let worst = of_case.iter().map(|result| result.verdict).max();
            let place = match worst.filter(|_| has_data) {
                Some(GateVerdict::Fail) => 0,
                Some(GateVerdict::Inconclusive) => 1,
                Some(GateVerdict::Pass) => 2,
                None => 3,
            };
            cases[place].push(&of_case[0].case);
        }
        let verdicts = ["✗ fails", "? inconclusive", "✓ passes", "no value"]
            .into_iter()
            .zip(&cases);
        let parts = verdicts
            .filter(|(_, cases)| !cases.is_empty())
            .map(|(verdict, cases)| match cases.len() {
                0..=MAX_NAMES => format!("{verdict} for {}", cases.join(", ")),
                count => format!("{verdict} for {count} cases"),
            })
            .join("; ");
        format!("`{gate}`: {parts}{reason}")
    };
    by_gate.into_iter().map(line).collect()
}

/// The number of each verdict: `pass 9, fail 1 of 10`.
fn counts(results: &[GateResult]) -> String {
    let counts = [
        GateVerdict::Pass,
        GateVerdict::Fail,
        GateVerdict::Inconclusive,
    ]
    .map(|verdict| {
        (
            verdict.name(),
            results
                .iter()
                .filter(|other| other.verdict == verdict)
                .count(),
        )
    });
    let counts = counts.into_iter().filter(|(_, count)| *count > 0);
    let counts: Vec<String> = counts
        .map(|(name, count)| format!("{name} {count}"))
        .collect();
    format!("{} of {}", counts.join(", "), results.len())
}
