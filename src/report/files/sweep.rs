//! The values that the keys of a sweep have in each case, as cells of `summary.csv`.

use indexmap::IndexMap;

use edgelag_model::case::SweepAxis;

use super::line::Line;
use crate::contents::Report;

/// By the label of the case: a cell for each axis. Numbers are in s, 1/s, B or 1.
pub(super) fn cells_by_case<'r>(report: &Report<'r>) -> IndexMap<&'r str, Line> {
    report
        .cases
        .iter()
        .enumerate()
        .map(|(position, case)| (case.label.as_str(), cells(report.axes, position)))
        .collect()
}

/// `case` is a position among all cases of the scenario, also those without results.
fn cells(axes: &[SweepAxis], case: usize) -> Line {
    let mut line = Line::default();
    for axis in axes {
        let position = axis.indices[case];
        line = match axis.numbers.get(position) {
            Some(&number) => line.number(number),
            None => line.name(&axis.values[position]),
        };
    }
    line
}
