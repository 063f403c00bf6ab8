//! The columns that tell cases apart: their sweep values, and the location that `any_of` chose.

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

/// Maps the label of each case that has an `any_of` location to that location.
pub(super) fn any_of_by_case<'r>(report: &Report<'r>) -> IndexMap<&'r str, &'r str> {
    let groups = report.any_of.iter();
    groups
        .flat_map(|group| {
            report.cases[group.cases.clone()]
                .iter()
                .zip(&group.locations)
        })
        .map(|(case, location)| (case.label.as_str(), location.as_str()))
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
