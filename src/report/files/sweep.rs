//! `sweep.csv`: the estimates over all locations and those behind the goals, by the values of the
//! sweep.

use super::csv_table::csv_by_axes;
use crate::contents::{Report, ResultFile};
use crate::text::format::{csv_estimate, csv_number, csv_text};
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{Check, Row};

/// One row for each estimate, with a column for each axis; numbers are in s, 1/s, B or 1.
pub(crate) fn table(report: &Report) -> ResultFile {
    let mut lines = Vec::new();
    for (position, case) in report.summary.cases().iter().enumerate() {
        let checks = &report.assessments[position].checks;
        for row in case.rows().iter().filter(|row| is_included(row, checks)) {
            let mut line = first_cells(report, &case.label, position);
            line.push(csv_text(row.scope().namespace_or_star()));
            line.push(csv_text(row.scope().location_or_star()));
            line.extend(row.measure().names().map(str::to_owned));
            line.extend(csv_estimate(&row.estimate, Some(row.unit()), csv_number));
            lines.push(line);
        }
    }
    csv_by_axes("sweep.csv", report.axes, lines.into_iter())
}

/// The names of the scenario and of a case, and the value of each axis in this case.
fn first_cells(report: &Report, name: &str, case: usize) -> Vec<String> {
    let values = positions(report.axes, case)
        .into_iter()
        .zip(report.axes)
        .map(|(at, axis)| {
            axis.numbers
                .get(at)
                .map_or_else(|| csv_text(&axis.values[at]), |&number| csv_number(number))
        });
    [report.scenario, name]
        .map(csv_text)
        .into_iter()
        .chain(values)
        .collect()
}

/// All cases in order, from the curves: these also exist for cases without estimates.
pub(crate) fn cases<'r>(report: &'r Report) -> Vec<&'r str> {
    let mut cases: Vec<&str> = report
        .curves
        .iter()
        .map(|curves| curves.case.as_str())
        .collect();
    cases.dedup();
    cases
}

/// The position of a case on each axis.
pub(crate) fn positions(axes: &[SweepAxis], case: usize) -> Vec<usize> {
    let stride = |at: usize| {
        axes[at + 1..]
            .iter()
            .map(|axis| axis.values.len())
            .product()
    };
    axes.iter()
        .enumerate()
        .map(|(at, axis)| axis.position(case, stride(at)))
        .collect()
}

fn is_included(row: &Row, checks: &[Check]) -> bool {
    let is_behind_goal = |check: &Check| {
        check
            .goal
            .selection
            .figure
            .measures()
            .contains(&row.measure())
            && check
                .value
                .as_ref()
                .is_ok_and(|value| value.location.as_deref() == row.location())
    };
    row.is_overall() || checks.iter().any(is_behind_goal)
}
