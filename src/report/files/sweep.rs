//! `sweep.csv`: the estimates over all locations and those behind the goals, by the values of the
//! sweep.

use super::csv_table::CsvTable;
use super::line::Line;
use crate::contents::{Report, ResultFile};
use crate::text::format::csv_number;
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{Check, Row};

/// One line for each estimate, with a column for each axis; numbers are in s, 1/s, B or 1.
pub(crate) fn table(report: &Report) -> ResultFile {
    let mut table = CsvTable::with_axes("sweep.csv", report.axes);
    for (position, case) in report.summary.cases().iter().enumerate() {
        let key = key_of(report, &case.label, position);
        let checks = &report.assessments[position].checks;

        for row in case.rows() {
            if row.is_overall() || checks.iter().any(|check| rests_on(check, row)) {
                let line = key
                    .clone()
                    .scope(row.scope())
                    .measure(row.measure())
                    .estimate_with_unit(&row.estimate, row.unit(), csv_number);
                table.add(line);
            }
        }
    }
    table.finish()
}

/// For each axis, the position of the value that it has in the case at position `case`.
fn positions(axes: &[SweepAxis], case: usize) -> Vec<usize> {
    let mut positions = Vec::new();
    for (index, axis) in axes.iter().enumerate() {
        let later_axes = &axes[index + 1..];
        let later_combinations = later_axes.iter().map(|later| later.values.len()).product();
        positions.push(axis.position(case, later_combinations));
    }
    positions
}

/// The names of the scenario and of a case, and the value of each axis in this case.
fn key_of(report: &Report, label: &str, case: usize) -> Line {
    let mut line = Line::of_case(report.scenario, label);
    for (axis, position) in report.axes.iter().zip(positions(report.axes, case)) {
        line = match axis.numbers.get(position) {
            Some(&number) => line.number(number),
            None => line.name(&axis.values[position]),
        };
    }
    line
}

/// Whether the value with which a goal was checked comes from this row.
fn rests_on(check: &Check, row: &Row) -> bool {
    let Ok(value) = &check.value else {
        return false;
    };

    let measures = check.goal.selection.figure.measures();
    measures.contains(&row.measure()) && value.location.as_deref() == row.location()
}
