//! Which tables a report has, and those that list the rows of its summary.

use super::csv_table::CsvTable;
use super::line::Line;
use super::{curves, goals, map, sweep};
use crate::contents::{Report, ResultFile};
use crate::text::format::csv_number;
use edgelag_core::base::parallel;
use edgelag_experiment::{Comparison, Row};

/// The tables that every report has. They are the large ones, so they are written in parallel.
const ALWAYS: [fn(&Report) -> ResultFile; 8] = [
    summary,
    curves::latency_cdf,
    curves::staleness_cdf,
    curves::visibility,
    curves::propagation,
    curves::causes,
    curves::timeline,
    curves::spread,
];

/// All tables for which the report has data, in the order in which they are listed.
pub(crate) fn tables(report: &Report) -> Vec<ResultFile> {
    let mut files = Vec::new();
    files.extend(report.comparison.map(comparison));
    files.extend(goals::table(report));
    if !report.axes.is_empty() {
        files.push(sweep::table(report));
    }

    let cases = report.summary.cases();
    if cases.iter().any(|case| !case.trials.is_empty()) {
        files.push(trials(report));
    }

    files.extend(parallel::map(&ALWAYS, |table| table(report)));
    files.extend(map::tables(report));
    files
}

fn summary(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("summary.csv");
    for row in report.summary.rows_with_phases() {
        let line = key_of(report, row)
            .estimate_with_unit(&row.estimate, row.unit(), csv_number)
            .name(&row.scope().phase_or_star());
        table.add(line);
    }
    table.finish()
}

fn trials(report: &Report) -> ResultFile {
    let mut table = CsvTable::new("trials.csv");
    for trial in report.summary.cases().iter().flat_map(|case| &case.trials) {
        for row in &trial.rows {
            let line = key_of(report, row)
                .plain(trial.number)
                .number(row.estimate.value)
                .plain(row.unit())
                .plain(row.estimate.n)
                .name(&row.scope().phase_or_star());
            table.add(line);
        }
    }
    table.finish()
}

fn comparison(comparison: &Comparison) -> ResultFile {
    let mut table = CsvTable::new("comparison.csv");
    for pair in &comparison.rows {
        let line = Line::default()
            .scope(pair.a.scope())
            .measure(pair.a.measure())
            .plain(pair.a.unit())
            .name(&pair.a.case)
            .name(&pair.b.case)
            .number(pair.a.estimate.value)
            .number(pair.b.estimate.value)
            .number(pair.difference.value)
            .interval(pair.difference.interval, csv_number)
            .plain(pair.verdict.name())
            .optional(pair.difference.additional_trials);
        table.add(line);
    }
    table.finish()
}

/// The columns that say what a row estimates.
fn key_of(report: &Report, row: &Row) -> Line {
    Line::of_case(report.scenario, &row.case)
        .scope(row.scope())
        .measure(row.measure())
}
