//! The sweep columns in `summary.csv`, which hold each case's parameter values.

use indexmap::IndexMap;

use edgelag_model::case::SweepAxis;

use super::line::CsvRow;
use crate::contents::Report;

/// Maps each case label to its sweep values, one cell per axis. Numbers are in base units (s, 1/s,
/// or B) or dimensionless.
pub(super) fn cells_by_case<'r>(report: &Report<'r>) -> IndexMap<&'r str, CsvRow> {
    report
        .cases
        .iter()
        .enumerate()
        .map(|(index, case)| (case.label.as_str(), cells(report.axes, index)))
        .collect()
}

/// Builds one case's sweep cells. `case` indexes the scenario's full case list, including cases
/// without results.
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
