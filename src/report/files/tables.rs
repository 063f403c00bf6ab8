//! Generates a report's CSV files. The summary, trial, and comparison tables are built here, and
//! the rest in sibling modules.

use edgelag_base::parallel;
use edgelag_experiment::SummaryRow;

use super::csv_table::CsvTable;
use super::line::CsvRow;
use super::{curves, faults, sweep, thresholds};
use crate::contents::{Report, ResultFile};
use crate::text::format::csv_number;

/// One builder per CSV table, in output order.
const TABLE_BUILDERS: [fn(&Report) -> CsvTable; 10] = [
    summary,
    thresholds::table,
    comparison,
    trials,
    curves::latency,
    curves::staleness,
    curves::visibility,
    curves::causes,
    curves::timeline,
    faults::intervals,
];

/// Builds all CSV tables in parallel and drops the empty ones.
pub(crate) fn tables(report: &Report) -> Vec<ResultFile> {
    let tables = parallel::map(&TABLE_BUILDERS, |build| build(report));
    tables
        .into_iter()
        .filter(CsvTable::has_rows)
        .map(CsvTable::finish)
        .collect()
}

fn summary(report: &Report) -> CsvTable {
    let sweep_cells = sweep::cells_by_case(report);
    let any_of = sweep::any_of_by_case(report);

    let mut table = CsvTable::with_axes("summary.csv", report.axes);
    for row in report.summary.reported_rows() {
        let line = key_columns(report, row)
            .estimate_with_unit(&row.estimate, row.unit(), csv_number)
            .name(&row.scope().phase_or_star())
            .name(any_of.get(&*row.case).unwrap_or(&""));
        table.push_row(line.into_iter().chain(sweep_cells[&*row.case].clone()));
    }
    table
}

fn trials(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("trials.csv");
    for trial in report.summary.cases().iter().flat_map(|case| &case.trials) {
        for row in &trial.rows {
            let line = key_columns(report, row)
                .plain(trial.number)
                .number(row.estimate.value)
                .plain(row.unit())
                .plain(row.estimate.n)
                .name(&row.scope().phase_or_star());
            table.push_row(line);
        }
    }
    table
}

fn comparison(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("comparison.csv");
    for pair in report
        .comparison
        .iter()
        .flat_map(|comparison| &comparison.rows)
    {
        let line = CsvRow::default()
            .scope(pair.a.scope())
            .metric_key(pair.a.metric_key())
            .plain(pair.a.unit())
            .name(&pair.a.case)
            .name(&pair.b.case)
            .number(pair.a.estimate.value)
            .number(pair.b.estimate.value)
            .number(pair.difference.value)
            .interval(pair.difference.interval, csv_number)
            .plain(pair.verdict.name())
            .name(&pair.a.scope().phase_or_star());
        table.push_row(line);
    }
    table
}

/// Starts a CSV row with the columns that identify `row`: scenario, case, scope, and metric.
fn key_columns(report: &Report, row: &SummaryRow) -> CsvRow {
    CsvRow::for_case(report.scenario, &row.case)
        .scope(row.scope())
        .metric_key(row.metric_key())
}
