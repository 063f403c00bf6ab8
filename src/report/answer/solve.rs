//! The results of `edgelag solve`: a sentence with a table for the terminal.

use std::cmp::Ordering;

use super::gates::{by_badness, missing_interval, why_no_interval};
use super::uncertainty::safest;
use crate::Report;
use crate::text::format::{format_estimate, formatter, percent, row_formatter};
use crate::text::grid::{Cell, Grid};
use crate::text::key_metrics::name_of;
use crate::text::names::city;
use edgelag_core::case::{EACH_LOCATION, MetricUnit, Stat, SweepAxis};
use edgelag_experiment::{
    GateResult, GateVerdict, Lever, Point, PointStatus, Row, SearchResult, Solution,
    axes_without_effect, distance_to_gates, nearest_lever,
};
use edgelag_scenario::text::escape;

use indexmap::IndexMap;

/// The reason for the status of a point: the failed or inconclusive gates, or the better point.
pub fn point_reason(solved: &SearchResult, point: &Point) -> String {
    let gates = |verdict| {
        let matching = point
            .gates
            .iter()
            .filter(|gate_result| gate_result.verdict == verdict);
        let mut texts: Vec<&str> = matching
            .map(|gate_result| gate_result.gate.text.as_str())
            .collect();
        texts.dedup();
        texts.join("; ")
    };
    match point.status {
        PointStatus::Best | PointStatus::Feasible => String::new(),
        PointStatus::Worse(better) => solved.points[better].case.clone(),
        PointStatus::Infeasible | PointStatus::Open if point.objective.is_none() => {
            format!("no data for {}", solved.objective.text)
        }
        PointStatus::Infeasible => gates(GateVerdict::Fail),
        PointStatus::Open
            if point
                .objective_rows()
                .any(|row| row.estimate.interval.is_none()) =>
        {
            format!("no interval for {}", solved.objective.text)
        }
        PointStatus::Open => gates(GateVerdict::Inconclusive),
    }
}

fn format_row(row: &Row) -> String {
    format_estimate(&row.estimate, row_formatter(row))
}

/// The location of an estimate, to follow its value; empty for all locations together.
fn place(row: &Row) -> String {
    match row.location() {
        Some(location) => format!(" in {}", city(location)),
        None => String::new(),
    }
}

/// The objective for people; `name` replaces its text.
fn objective_name(solved: &SearchResult, name: Option<&str>) -> String {
    let name = name.map_or_else(|| with_plain_labels(&solved.objective.text), str::to_owned);
    let is_each = solved.objective.rows.location.as_deref() == Some(EACH_LOCATION);
    if is_each {
        format!("{} at the worst location", name.replacen("each ", "", 1))
    } else {
        name
    }
}

/// The maximum number of points in the terminal table; `solve.csv` has all.
const MAX_LINES: usize = 20;

/// A table of points, the best first: the objective, and the value found for each gate with its
/// verdict. `width`: the columns of the terminal.
pub fn solution(solved: &SearchResult, width: usize) -> String {
    let more = match solved.points.len().saturating_sub(MAX_LINES) {
        0 => String::new(),
        more => format!("\nand {more} more in solve.csv"),
    };
    format!("{}{more}", points_table(solved).into_blocks(width))
}

pub(crate) fn points_table(solved: &SearchResult) -> Grid {
    let rank = |point: &Point| match point.status {
        PointStatus::Best => 0,
        PointStatus::Feasible => 1,
        PointStatus::Open => 2,
        PointStatus::Worse(_) => 3,
        PointStatus::Infeasible => 4,
    };
    let sign = if solved.objective.minimise { 1.0 } else { -1.0 };
    let value = |point: &Point| {
        point
            .objective
            .as_ref()
            .map_or(f64::NAN, |row| sign * row.estimate.value)
    };
    let mut points: Vec<&Point> = solved.points.iter().collect();
    points.sort_by(|a, b| {
        let by_distance = || distance_to_gates(a).total_cmp(&distance_to_gates(b));
        let by_value = || value(a).total_cmp(&value(b));
        rank(a)
            .cmp(&rank(b))
            .then_with(by_distance)
            .then(b.on_front.cmp(&a.on_front))
            .then_with(by_value)
    });
    let gates = gates_by_failures(solved);
    let headings = gates.iter().map(|gate| Cell::from(short_gate(gate)));
    let first_headings = [
        "".into(),
        "".into(),
        Cell::from(objective_name(solved, None)),
    ];
    let header = first_headings.into_iter().chain(headings).collect();
    let rows = points.into_iter().take(MAX_LINES).map(|point| {
        let is_best = point.status == PointStatus::Best;
        let value = |row: &Row| row_formatter(row)(row.estimate.value) + &escape(&place(row));
        let objective = point
            .objective
            .as_ref()
            .map_or_else(|| "–".to_owned(), value);
        let cells = [
            escape(&point.case),
            short_status(point.status).to_owned(),
            objective,
        ];
        let cells = cells.into_iter().map(|text| Cell { text, is_best });
        cells
            .chain(gates.iter().map(|gate| gate_cell(point, gate)))
            .collect()
    });
    Grid::new(std::iter::once(header).chain(rows).collect())
}

fn short_status(status: PointStatus) -> &'static str {
    match status {
        PointStatus::Best => "best",
        PointStatus::Feasible => "may be best",
        PointStatus::Open => "inconclusive",
        PointStatus::Worse(_) => "worse",
        PointStatus::Infeasible => "fails",
    }
}

/// The texts of all gates, those that most points fail first.
fn gates_by_failures(solved: &SearchResult) -> Vec<&str> {
    let mut failures: IndexMap<&str, usize> = IndexMap::new();
    for result in solved.points.iter().flat_map(|point| &point.gates) {
        *failures.entry(&result.gate.text).or_default() +=
            usize::from(result.verdict == GateVerdict::Fail);
    }
    failures
        .sorted_by(|_, a, _, b| b.cmp(a))
        .map(|(gate, _)| gate)
        .collect()
}

/// The value found for a gate: ✓ if it passes, ✗ if it fails, ? if it is inconclusive. A gate for
/// several estimates shows the worst one.
fn gate_cell(point: &Point, gate: &str) -> Cell {
    let results = point.gates.iter().filter(|result| result.gate.text == gate);
    let Some(worst) = results.max_by(|a, b| by_badness(a, b)) else {
        return "–".into();
    };
    let value = worst
        .row
        .as_ref()
        .map(|row| row_formatter(row)(row.estimate.value));
    format!(
        "{} {}",
        worst.verdict.symbol(),
        value.unwrap_or_else(|| "no data".to_owned())
    )
    .into()
}

/// The text of a gate or an objective with the values of its labels in front: `read latency.p99`
/// instead of `latency{op="read"}.p99`.
pub(crate) fn with_plain_labels(text: &str) -> String {
    match (text.find('{'), text.rfind('}')) {
        (Some(open), Some(close)) if open < close => {
            let values = text[open + 1..close].split(['"', '\'']).skip(1).step_by(2);
            let values: String = values.map(|value| format!("{value} ")).collect();
            format!("{values}{}{}", &text[..open], &text[close + 1..])
        }
        _ => text.to_owned(),
    }
}

/// The same, without spaces around the comparison.
fn short_gate(gate: &str) -> String {
    let mut text = with_plain_labels(gate);
    for comparison in ["<", ">", "="] {
        text = text
            .replace(&format!(" {comparison}"), comparison)
            .replace(&format!("{comparison} "), comparison);
    }
    text
}

/// The answer, one line for each statement: the best point, or what would have to change.
pub(crate) fn solution_sentences(report: &Report, solved: &SearchResult) -> Vec<String> {
    let lever =
        nearest_lever(solved, report.axes).map(|lever| describe_lever(&lever, solved, report.axes));
    let without_effect = axes_without_effect(solved, report.axes);
    let without_effect = without_effect.into_iter().map(|(axis, metric)| {
        format!(
            "In these runs, `{}` does not depend on {}.",
            escape(metric),
            escape(&report.axes[axis].name)
        )
    });
    std::iter::once(sentence(solved))
        .chain(safest(solved))
        .chain(lever)
        .chain(without_effect)
        .collect()
}

fn describe_lever(lever: &Lever, solved: &SearchResult, axes: &[SweepAxis]) -> String {
    let Lever {
        gate,
        axis,
        best,
        needed,
        beyond,
    } = lever;
    let axis = &axes[*axis];
    let beyond = beyond.map_or("", |side| match side {
        Ordering::Less => ", below the values of the sweep",
        _ => ", above the values of the sweep",
    });
    let needed = needed.map(|value| {
        let unit = MetricUnit::from_name(axis.unit).unwrap_or(MetricUnit::Number);
        let value = formatter(unit, Stat::Mean)(value);
        format!(
            "; extrapolated, {} = {value} would meet the bound",
            escape(&axis.name)
        )
    });
    let best = best.map_or_else(String::new, |(point, row)| {
        format!(
            " ({} at {})",
            format_row(row),
            escape(&solved.points[point].case)
        )
    });
    let (gate, axis, needed) = (
        escape(&gate.gate.text),
        escape(&axis.name),
        needed.unwrap_or_default(),
    );
    format!("nearest lever for `{gate}`: {axis}{best}{needed}{beyond}")
}

/// The confidence level of intervals and verdicts.
pub(crate) fn confidence_note(solved: &SearchResult) -> String {
    match solved.analyses.count() {
        1 => "confidence level of the intervals: 95 %".to_owned(),
        count => format!(
            "confidence level of each point: 95 % over {count} interim analyses, {} for each one \
             (Bonferroni correction)",
            percent(solved.analyses.adjusted_confidence())
        ),
    }
}

/// The best point, with the value of its objective. Gates are judged by means over all futures,
/// which a point can meet although it fails in many of them.
pub(crate) fn best_point(point: &Point) -> String {
    let condition = match point.regret {
        _ if point.gates.is_empty() => String::new(),
        None => " that meets all gates".to_owned(),
        Some(regret) => {
            format!(
                " that meets all gates on average, and in {} of the futures",
                percent(regret.meets_gates)
            )
        }
    };
    let value = point
        .objective
        .as_ref()
        .map_or_else(String::new, |row| format_row(row) + &place(row));
    format!("Best{condition}: {} ({value})", point.case)
}

/// The solution in a sentence.
fn sentence(solved: &SearchResult) -> String {
    let extreme = if solved.objective.minimise {
        "lowest"
    } else {
        "highest"
    };
    let name = solved
        .points
        .iter()
        .find_map(|point| point.objective.as_ref())
        .and_then(name_of);
    let objective = escape(&objective_name(solved, name));
    match solved.answer {
        Solution::Best(best) => {
            let point = &solved.points[best];
            let equivalents = solved
                .points
                .iter()
                .filter(|point| point.status == PointStatus::Feasible)
                .count();
            let equivalents = match equivalents {
                0 => String::new(),
                1 => "; no significant difference from 1 other point".to_owned(),
                more => format!("; no significant difference from {more} other points"),
            };
            format!(
                "{}, the {extreme} {objective}{equivalents}",
                escape(&best_point(point))
            )
        }
        Solution::Open => format!(
            "inconclusive: a point with status `inconclusive` may have the {extreme} {objective}; \
             {}",
            remedy(solved).unwrap_or_else(|| "more trials are needed".to_owned())
        ),
        Solution::Infeasible(nearest) => {
            let point = &solved.points[nearest];
            format!(
                "infeasible: no point meets all gates; {}",
                describe_failed_gates(solved, point)
            )
        }
    }
}

/// What helps if the objective or a gate of an inconclusive point has no interval.
fn remedy(solved: &SearchResult) -> Option<String> {
    let (text, reason) = solved
        .points
        .iter()
        .filter(|point| point.status == PointStatus::Open)
        .find_map(|point| {
            let of_objective = point.objective_rows().find_map(why_no_interval);
            let of_gate = point
                .gates
                .iter()
                .find_map(|result| Some((&result.gate.text, missing_interval(result)?)));
            of_objective
                .map(|reason| (&solved.objective.text, reason))
                .or(of_gate)
        })?;
    Some(format!("`{}`: {reason}", escape(text)))
}

/// The gates that the closest point fails, and how many points fail each of them.
fn describe_failed_gates(solved: &SearchResult, closest: &Point) -> String {
    let failing = |point: &Point, gate: &str| {
        point.gates.iter().any(|gate_result| {
            gate_result.verdict == GateVerdict::Fail && gate_result.gate.text == gate
        })
    };
    let failed = closest
        .gates
        .iter()
        .filter(|gate_result| gate_result.verdict == GateVerdict::Fail);
    let descriptions = failed.map(|GateResult { gate, row, .. }| {
        let count = solved
            .points
            .iter()
            .filter(|point| failing(point, &gate.text))
            .count();
        let value = row
            .as_ref()
            .map_or_else(String::new, |row| format!(" with {}", format_row(row)));
        format!(
            "`{}`{value} ({count} of {} points fail this gate)",
            escape(&gate.text),
            solved.points.len()
        )
    });
    let descriptions: Vec<String> = descriptions.collect();
    format!(
        "the closest, {}, fails {}",
        escape(&closest.case),
        descriptions.join(" and ")
    )
}
