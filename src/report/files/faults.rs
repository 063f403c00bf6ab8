//! The table of when and where faults occur.

use edgelag_experiment::Faults;

use super::csv_table::CsvTable;
use super::line::Line;
use crate::contents::Report;

pub(super) fn intervals(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("faults.csv");
    for faults in &report.faults {
        for interval in &faults.intervals {
            let trial = match interval.trial {
                Some(number) => number.to_string(),
                None => "*".to_owned(),
            };
            let line = key_of(report, faults)
                .plain(trial)
                .name(&interval.location)
                .plain(interval.kind)
                .number(interval.from)
                .number(interval.to);
            table.add(line);
        }
    }
    table
}

/// The columns that say whose faults these are.
fn key_of(report: &Report, faults: &Faults) -> Line {
    Line::for_case(report.scenario, &faults.case).name(&faults.namespace)
}
