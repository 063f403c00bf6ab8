//! `solve.csv`: the status of each point of the search.

use super::csv_table::csv_by_axes;
use super::sweep::first_cells;
use crate::answer::solve::point_reason;
use crate::text::format::{csv_number, csv_text};
use crate::{Report, ResultFile};
use edgelag_experiment::SearchResult;

/// `solve.csv`: one row for each point, with a column for each axis as in `sweep.csv`.
pub(super) fn table(report: &Report, solved: &SearchResult) -> ResultFile {
    let rows = solved.points.iter().enumerate().map(|(case, point)| {
        let mut line = first_cells(report, &point.case, case);
        let rows = &solved.objective.rows;
        let estimate = point.objective.as_ref().map(|row| row.estimate);
        let interval = estimate.and_then(|estimate| estimate.interval);
        let cell = |number: Option<f64>| number.map_or_else(String::new, csv_number);
        line.extend([
            point.status.name().to_owned(),
            csv_text(&point_reason(solved, point)),
        ]);
        line.push(if point.on_front { "yes" } else { "no" }.to_owned());
        line.extend([rows.metric.name, rows.stat.name()].map(str::to_owned));
        line.extend([
            cell(estimate.map(|estimate| estimate.value)),
            rows.metric.unit.to_string(),
        ]);
        line.extend([
            cell(interval.map(|(lo, _)| lo)),
            cell(interval.map(|(_, hi)| hi)),
        ]);
        line.extend([
            point.trials.to_string(),
            solved.analyses.count().to_string(),
        ]);
        line.extend([
            csv_number(solved.analyses.adjusted_confidence()),
            solved.objective.sense().to_owned(),
        ]);
        line
    });
    csv_by_axes("solve.csv", report.axes, rows)
}
