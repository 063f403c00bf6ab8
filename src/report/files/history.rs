//! Exports a trial's operation history as CSV for external consistency checkers.
//!
//! The base columns are `client,op,key,value,start_ns,end_ns,ok,version`.

use std::io::{Error, Result, Write};

use itertools::Itertools;

use edgelag_model::case::Case;
use edgelag_sim::oracle::{Guarantee, ViolatedGuarantees};
use edgelag_sim::{History, OpStatus, Record};

use super::columns::header;
use super::line::CsvRow;

/// Selects which timestamp the `end_ns` column reports for writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum WriteEnd {
    /// The time the client receives the response. Use this to check session guarantees and
    /// linearizability.
    #[default]
    Return,
    /// The commit time, if the write committed. Use this to check staleness.
    Commit,
}

/// Selects which columns to export.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HistoryColumns {
    /// Only the columns that clients can observe.
    Observed,
    /// Adds edgelag's own check results: `behind`, `stale_by_ns`, and `violations`.
    Checked,
}

/// The number of columns that precede the check results.
const OBSERVED_COLUMNS: usize = 8;

/// Writes a trial's history as CSV, with one row per operation in start time order.
///
/// # Errors
/// Returns any I/O error from writing to `out`.
pub fn write_history(
    out: impl Write,
    case: &Case,
    history: &History,
    write_end: WriteEnd,
    columns: HistoryColumns,
) -> Result<()> {
    let mut names = header("history.csv", &[]);
    let violations = match columns {
        HistoryColumns::Checked => Some(history.violations()),
        HistoryColumns::Observed => {
            names.truncate(OBSERVED_COLUMNS);
            None
        }
    };

    let mut writer = csv::Writer::from_writer(out);
    writer.write_record(names).map_err(io_error)?;
    for (index, record) in history.records.iter().enumerate() {
        let mut line = observed_columns(case, record, write_end);
        if let Some(violations) = &violations {
            line = with_check_results(line, record, violations[index]);
        }
        writer.write_record(line).map_err(io_error)?;
    }
    writer.flush()
}

/// Converts a CSV error to an I/O error, preserving its kind so the caller can ignore a broken
/// pipe.
fn io_error(error: csv::Error) -> Error {
    match error.into_kind() {
        csv::ErrorKind::Io(error) => error,
        other => Error::other(format!("{other:?}")),
    }
}

fn observed_columns(case: &Case, record: &Record, write_end: WriteEnd) -> CsvRow {
    let mut ended_at = record.precedes_from();
    let mut status = record.status();
    if write_end == WriteEnd::Commit
        && let Some(committed_at) = record.committed_at()
    {
        ended_at = committed_at;
        status = OpStatus::Done;
    }

    let version = record.version().number();
    // Export the initial value (version 0) as an empty cell, the same as "not found".
    let has_value = !record.version().is_absent() && version > 0;
    let has_version = status == OpStatus::Done || version > 0;
    let has_end = status != OpStatus::Unknown;

    CsvRow::default()
        .name(&client_name(case, record))
        .plain(record.kind.name())
        .name(&key_name(case, record))
        .optional(has_value.then_some(version))
        .plain(record.started_at.signed_nanos())
        .optional(has_end.then_some(ended_at.signed_nanos()))
        .plain(status_name(status))
        .optional(has_version.then_some(version))
}

/// Formats the client as `GROUP/LOCATION/USER`. If its session starts partway through a flow,
/// appends the 1-based step number as `.STEP`.
fn client_name(case: &Case, record: &Record) -> String {
    let client_group = &case.client_groups[record.client.client_group];
    let home = &case.locations[record.client.home].name;
    let user = format!("{}/{home}/{}", client_group.name, record.client.number);
    match client_group.step {
        Some(step) if step.index > 0 => format!("{user}.{}", step.index + 1),
        _ => user,
    }
}

/// Formats the key as `NAMESPACE/KEY`.
fn key_name(case: &Case, record: &Record) -> String {
    let namespace = &case.namespaces[record.namespace].name;
    let key = case.key_name(record.namespace, record.key);
    format!("{namespace}/{key}")
}

/// Returns the name that Jepsen histories use for `status`.
fn status_name(status: OpStatus) -> &'static str {
    match status {
        OpStatus::Done => "ok",
        OpStatus::Failed => "fail",
        OpStatus::Unknown => "info",
    }
}

fn with_check_results(line: CsvRow, record: &Record, violations: ViolatedGuarantees) -> CsvRow {
    let line = if record.is_write() {
        line.plain("").plain("")
    } else {
        let stale_by = record.stale_by().unwrap_or_default();
        line.plain(record.versions_behind())
            .plain(stale_by.as_nanos())
    };

    let names = Guarantee::ALL
        .into_iter()
        .filter(|&guarantee| violations.contains(guarantee))
        .map(Guarantee::name)
        .join(" ");
    line.plain(names)
}
