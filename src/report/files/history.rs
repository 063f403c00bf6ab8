//! The history of a trial as CSV, for consistency checkers:
//! `client,op,key,value,start_ns,end_ns,ok,version`.

use std::io::{Error, Result, Write};

use itertools::Itertools;

use edgelag_model::case::Case;
use edgelag_sim::oracle::{Guarantee, ViolatedGuarantees};
use edgelag_sim::{History, Record, Status};

use super::columns::header;
use super::line::CsvRow;

/// The meaning of `end_ns` for writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum WriteEnd {
    /// When the client receives the response; for checks of sessions and linearizability.
    #[default]
    Return,
    /// When the write commits, which the client learns later; for checks of staleness.
    Commit,
}

/// Which columns a history has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HistoryColumns {
    /// Only what clients observe.
    Observed,
    /// Also `behind`, `stale_by_ns` and `violations`, with the verdicts of edgelag.
    Checked,
}

/// The number of columns before the verdicts.
const OBSERVED_COLUMNS: usize = 8;

/// Writes the history of one trial: one line for each operation, ordered by start.
///
/// # Errors
/// If writing fails.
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

/// Keeps the kind of the error, because the caller ignores a closed pipe.
fn io_error(error: csv::Error) -> Error {
    match error.into_kind() {
        csv::ErrorKind::Io(error) => error,
        other => Error::other(format!("{other:?}")),
    }
}

fn observed_columns(case: &Case, record: &Record, write_end: WriteEnd) -> CsvRow {
    let mut ended_at = record.ended_at();
    let mut status = record.status();
    if write_end == WriteEnd::Commit
        && let Some(committed_at) = record.committed_at()
    {
        ended_at = committed_at;
        status = Status::Done;
    }

    let version = record.version().number();
    // The initial value is written like "not found".
    let has_value = !record.version().is_absent() && version > 0;
    let has_version = status == Status::Done || version > 0;
    let has_end = status != Status::Unknown;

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

/// Returns `POPULATION/LOCATION/USER`, with `.STEP` for a session that starts later in a flow.
fn client_name(case: &Case, record: &Record) -> String {
    let client_group = &case.client_groups[record.client.client_group];
    let home = &case.locations[record.client.home].name;
    let user = format!("{}/{home}/{}", client_group.name, record.client.number);
    match client_group.step {
        Some(step) if step.index > 0 => format!("{user}.{}", step.index + 1),
        _ => user,
    }
}

/// `NAMESPACE/KEY`.
fn key_name(case: &Case, record: &Record) -> String {
    let namespace = &case.namespaces[record.namespace].name;
    let key = case.key_name(record.namespace, record.key);
    format!("{namespace}/{key}")
}

/// The words of Jepsen's histories.
fn status_name(status: Status) -> &'static str {
    match status {
        Status::Done => "ok",
        Status::Failed => "fail",
        Status::Unknown => "info",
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
