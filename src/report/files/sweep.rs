//! The values that the keys of a sweep have in each case, as cells of `summary.csv`.

use indexmap::IndexMap;

use edgelag_model::case::SweepAxis;

use super::line::CsvRow;
use crate::contents::Report;

/// By the label of the case: a cell for each axis. Numbers are in s, 1/s, B or 1.
pub(super) fn cells_by_case<'r>(report: &Report<'r>) -> IndexMap<&'r str, CsvRow> {
    report
        .cases
        .iter()
        .enumerate()
        .map(|(index, case)| (case.label.as_str(), cells(report.axes, index)))
        .collect()
}

/// `case` is a position among all cases of the scenario, also those without results.
fn cells(axes: &[SweepAxis], case: usize) -> CsvRow {
    let mut row = CsvRow::default();
    for axis in axes {
        let index = axis.indices[case];
        row = match axis.numbers.get(index) {
            Some(&number) => row.number(number),
            None => row.name(&axis.values[index]),
        };
    }
    row
}
