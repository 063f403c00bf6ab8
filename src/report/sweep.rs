//! `sweep.csv`: the key metrics and those with gates, by the values of the sweep.

use super::csv_table::csv_by_axes;
use super::format::{csv_estimate, csv_number, csv_text};
use super::key_metrics::KEY_METRICS;
use super::{Report, ResultFile};
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{EVERYWHERE, Row, is_selected};

/// One row for each estimate, with a column for each axis; numbers are in s, 1/s, B or 1.
pub(super) fn table(report: &Report) -> ResultFile {
    let cases = cases(report);
    let rows = report
        .summary
        .rows
        .iter()
        .filter(|row| is_included(report, row))
        .map(|row| {
            let case = cases.iter().position(|case| *case == row.case).unwrap_or(0);
            let mut line = first_cells(report, &row.case, case);
            line.extend([csv_text(&row.namespace), csv_text(&row.location)]);
            line.extend([row.op, row.metric, row.stat].map(str::to_owned));
            [
                line,
                csv_estimate(&row.estimate, Some(row.unit), csv_number),
            ]
            .concat()
        });
    csv_by_axes("sweep.csv", report.axes, rows)
}

/// The names of the scenario and of a case, and the value of each axis in this case.
pub(super) fn first_cells(report: &Report, name: &str, case: usize) -> Vec<String> {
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
pub(super) fn cases<'r>(report: &'r Report) -> Vec<&'r str> {
    let mut cases: Vec<&str> = report
        .curves
        .iter()
        .map(|curves| curves.case.as_str())
        .collect();
    cases.dedup();
    cases
}

/// The position of a case on each axis.
pub(super) fn positions(axes: &[SweepAxis], case: usize) -> Vec<usize> {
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

fn is_included(report: &Report, row: &Row) -> bool {
    let is_key_metric = row.location == EVERYWHERE
        && KEY_METRICS
            .iter()
            .any(|key_metric| [row.op, row.metric, row.stat] == key_metric.key);
    is_key_metric
        || report.gates.iter().any(|gate_result| {
            gate_result.case == row.case && is_selected(&gate_result.gate.rows, row)
        })
}
