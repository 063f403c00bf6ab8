//! The key metrics as a table for people, and the causes of stale reads.

use itertools::Itertools;

use super::comparison::short_verdict;
use crate::Report;
use crate::text::format::{format_estimate, join_names, percent};
use crate::text::grid::{Cell, Grid};
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind, format_metric};
use edgelag_core::case::Measure;
use edgelag_experiment::{Curves, Row};

/// With more cases and namespaces than this, metrics are columns.
const MAX_COLUMNS: usize = 5;
/// The position of the cost among the metrics of many cases: after useful operations and stale
/// reads.
const COST_COLUMN: usize = 2;
/// The tables have at most this number of cases and namespaces.
pub(crate) const MAX_ROWS: usize = 20;

/// The key metrics of each case and namespace, in a table that fits a terminal with this number of
/// columns.
pub fn overview(report: &Report, width: usize) -> String {
    let more = match report.curves.len().saturating_sub(MAX_ROWS) {
        0 => String::new(),
        more => format!("\nand {more} more in summary.csv"),
    };
    let table = key_metrics_table(report, width);
    let text = match (table.fits(width), report.curves.len()) {
        (true, _) => table.to_text(),
        (false, ..=MAX_COLUMNS) => table.transposed().into_blocks(width),
        (false, _) => table.with_narrow_headings().fitted(width).to_text(),
    };
    format!("{text}{more}")
}

/// The table of the key metrics. Few cases are columns, with a metric in each row; many cases are
/// rows. It can be wider than `width`.
pub(crate) fn key_metrics_table(report: &Report, width: usize) -> Grid {
    let is_reported =
        |key_metric: &KeyMetric| report.summary.overall(key_metric.measure).next().is_some();
    let mut key_metrics: Vec<KeyMetric> = KEY_METRICS
        .into_iter()
        .filter(|key_metric| key_metric.in_single_runs || report.comparison.is_some())
        .filter(is_reported)
        .collect();
    if report.curves.len() > MAX_COLUMNS {
        // Narrow terminals lack the last columns. Latencies come before details, and users who set
        // prices want to see the cost.
        key_metrics.sort_by_key(|key_metric| !key_metric.in_single_runs);
        if let Some(cost) = key_metrics
            .iter()
            .position(|it| it.quantity == QuantityKind::Dollars)
        {
            key_metrics[cost.min(COST_COLUMN)..=cost].rotate_right(1);
        }
        return table_of_cases(report, &key_metrics, Layout::Rows);
    }
    if let (Some(_), [_, _]) = (report.comparison, &report.curves[..]) {
        let differences = key_metrics
            .iter()
            .map(|key_metric| short_verdict(report, key_metric).into());
        let values = table_of_cases(report, &key_metrics, Layout::Columns).transposed();
        let table = values.with_column(std::iter::once("difference".into()).chain(differences));
        if table.fits(width) {
            return table;
        }
    }
    let [with_intervals, without] = [Layout::ColumnsWithIntervals, Layout::Columns]
        .map(|layout| table_of_cases(report, &key_metrics, layout).transposed());
    if with_intervals.fits(width) {
        with_intervals
    } else {
        without
    }
}

/// The arrangement of the cases in the final table, which decides on headings and intervals.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    Rows,
    Columns,
    ColumnsWithIntervals,
}

/// One row for each case and namespace.
fn table_of_cases(report: &Report, key_metrics: &[KeyMetric], layout: Layout) -> Grid {
    let heading = |(at, key_metric): (usize, &KeyMetric)| match layout {
        Layout::Rows if at > 0 => Cell::from(key_metric.heading),
        _ => key_metric.name.into(),
    };
    let has_intervals = layout == Layout::ColumnsWithIntervals
        && report
            .summary
            .rows()
            .any(|row| row.estimate.interval.is_some());
    let corner = if has_intervals {
        "±: 95 % confidence"
    } else {
        ""
    };
    let header = std::iter::once(corner.into())
        .chain(key_metrics.iter().enumerate().map(heading))
        .collect();
    let best: Vec<Vec<&Row>> = key_metrics
        .iter()
        .map(|key_metric| best_rows(report, key_metric))
        .collect();
    let rows = report.curves.iter().take(MAX_ROWS).map(|curves| {
        let cell = |(at, key_metric): (usize, &KeyMetric)| {
            let Some(row) = find_row(report, curves, key_metric.measure) else {
                return "–".into();
            };
            let formatter = format_metric(key_metric);

            let text = match layout {
                Layout::ColumnsWithIntervals => format_estimate(&row.estimate, formatter),
                Layout::Rows | Layout::Columns => formatter(row.estimate.value),
            };
            Cell {
                text,
                is_best: best[at].iter().any(|best| std::ptr::eq(*best, row)),
            }
        };
        let name = Cell::from(short_label(report, curves));
        std::iter::once(name)
            .chain(key_metrics.iter().enumerate().map(cell))
            .collect()
    });
    Grid::new(std::iter::once(header).chain(rows).collect())
}

/// The estimate of a case and a namespace over all locations.
pub(crate) fn find_row<'r>(report: &'r Report, curves: &Curves, key: Measure) -> Option<&'r Row> {
    report.summary.get(&curves.case, &curves.scope(), key)
}

/// The estimates of each location; `None` unless there are several.
pub(crate) fn by_location<'r>(
    report: &'r Report,
    curves: &Curves,
    key: Measure,
) -> Option<Vec<&'r Row>> {
    let rows = report
        .summary
        .case(&curves.case)?
        .by_location(&curves.scope(), key);
    (rows.len() > 1).then_some(rows)
}

/// The rows to highlight: the best of each namespace, and those without a significant difference
/// from it. None if no difference is significant.
fn best_rows<'r>(report: &'r Report, key_metric: &KeyMetric) -> Vec<&'r Row> {
    let found = namespaces(report)
        .into_iter()
        .filter_map(|namespace| report.ranking(namespace, key_metric.measure));
    let decided = found.filter(|leaders| !leaders.worse.is_empty());
    decided
        .flat_map(|leaders| std::iter::once(leaders.best).chain(leaders.equal))
        .collect()
}

/// The names of all namespaces, in the order of the cases.
pub(crate) fn namespaces<'r>(report: &'r Report) -> Vec<&'r str> {
    report
        .curves
        .iter()
        .map(|curves| curves.namespace.as_str())
        .unique()
        .collect()
}

/// The case, and the namespace if there are several; without cases, the namespace.
pub(crate) fn short_label(report: &Report, curves: &Curves) -> String {
    match namespaces(report).len() {
        1 if !curves.case.is_empty() => curves.case.clone(),
        _ => group_label(curves),
    }
}

/// A curve's name: the case, the namespace or both, whichever differs between curves.
pub(crate) fn curve_name(report: &Report, curves: &Curves) -> String {
    let differs = |field: fn(&Curves) -> &str| {
        report
            .curves
            .iter()
            .any(|other| field(other) != field(curves))
    };
    let case = if differs(|c| &c.case) {
        &*curves.case
    } else {
        ""
    };
    join_names(
        case,
        if differs(|c| &c.namespace) {
            &curves.namespace
        } else {
            ""
        },
    )
}

/// The causes of stale reads, one line for each case and namespace with any.
pub(crate) fn causes(report: &Report) -> Vec<String> {
    let lines = report.curves.iter().filter_map(|curves| {
        let mut observed: Vec<_> = curves
            .causes
            .iter()
            .filter(|point| point.count > 0)
            .collect();
        observed.sort_by_key(|point| std::cmp::Reverse(point.count));
        let shares: Vec<String> = observed
            .iter()
            .filter_map(|point| {
                Some(format!(
                    "{} {}",
                    point.cause.description(),
                    percent(point.of_stale?.value)
                ))
            })
            .collect();
        (!shares.is_empty()).then(|| {
            format!(
                "causes of stale reads in {}: {}",
                group_label(curves),
                shares.join(", ")
            )
        })
    });
    lines.collect()
}

fn group_label(curves: &Curves) -> String {
    join_names(&curves.case, &curves.namespace)
}
