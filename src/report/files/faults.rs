//! Builds `faults.csv`, which lists when and where each fault occurs.

use edgelag_experiment::NamespaceFaults;

use super::csv_table::CsvTable;
use super::line::CsvRow;
use crate::contents::Report;

pub(super) fn intervals(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("faults.csv");
    for faults in &report.faults {
        for interval in &faults.intervals {
            let trial = match interval.trial {
                Some(number) => number.to_string(),
                None => "*".to_owned(),
            };
            let line = key_columns(report, faults)
                .plain(trial)
                .name(&interval.location)
                .plain(interval.kind)
                .number(interval.from)
                .number(interval.to);
            table.push_row(line);
        }
    }
    table
}

/// Starts a row with the scenario, case, and namespace columns.
fn key_columns(report: &Report, faults: &NamespaceFaults) -> CsvRow {
    CsvRow::for_case(report.scenario, &faults.case).name(&faults.namespace)
}
