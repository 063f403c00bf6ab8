//! The history of a trial as CSV, for consistency checkers:
//! `client,op,key,value,start_ns,end_ns,ok,version`.

use std::io::{Error, Result, Write};

use itertools::Itertools;

use super::columns::header;
use crate::text::format::csv_text;
use edgelag_core::base::Time;
use edgelag_core::case::Case;
use edgelag_core::truth::{Guarantee, ViolatedGuarantees};
use edgelag_world::{History, Outcome, Record, Status};

/// The meaning of `end_ns` for writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum WriteEnd {
    /// When the client receives the answer; for checks of sessions and linearizability.
    #[default]
    Return,
    /// When the write commits, which the client learns later; for checks of staleness.
    Commit,
}

/// Writes the history of one trial: one line for each operation, ordered by start. `judged` adds
/// the columns `behind`, `overdue_ns` and `broken` with the verdicts of edgelag.
///
/// # Errors
/// If writing fails.
pub fn write_history(
    out: impl Write,
    case: &Case,
    history: &History,
    write_end: WriteEnd,
    judged: bool,
) -> Result<()> {
    // Keep the kind of the error: the caller ignores a closed pipe.
    let io_error = |error: csv::Error| match error.into_kind() {
        csv::ErrorKind::Io(error) => error,
        other => Error::other(format!("{other:?}")),
    };
    let mut writer = csv::Writer::from_writer(out);
    let columns = header("history.csv", &[]);
    writer
        .write_record(&columns[..if judged { columns.len() } else { 8 }])
        .map_err(io_error)?;
    let violations = if judged {
        history.violations()
    } else {
        vec![ViolatedGuarantees::default(); history.records.len()]
    };
    for (record, violated) in history.records.iter().zip(violations) {
        let mut line = line(case, record, write_end);
        if judged {
            line.extend(verdict_cells(record, violated));
        }
        writer.write_record(&line).map_err(io_error)?;
    }
    writer.flush()
}

fn line(case: &Case, record: &Record, write_end: WriteEnd) -> Vec<String> {
    let &Record {
        client,
        namespace,
        key,
        kind,
        begun,
        version,
        ..
    } = record;
    let population = &case.populations[client.population].name;
    let home = &case.locations[client.home].name;
    let (ended, status) = match (record.outcome, write_end) {
        (Outcome::Write { committed }, WriteEnd::Commit) if committed != Time::NEVER => {
            (committed, Status::Done)
        }
        _ => (record.ended, record.status()),
    };
    let ok = match status {
        Status::Done => "ok",
        Status::Failed => "fail",
        Status::Unknown => "info",
    };
    let has_version = status == Status::Done || version.number() > 0;
    // The initial value is written like "not found".
    let has_value = !version.is_absent() && version.number() > 0;
    vec![
        csv_text(&format!("{population}/{home}/{}", client.number)),
        kind.name().to_owned(),
        csv_text(&format!(
            "{}/{}",
            case.namespaces[namespace].name,
            case.key_name(namespace, key)
        )),
        cell_if(has_value, version.number()),
        begun.signed_nanos().to_string(),
        cell_if(status != Status::Unknown, ended.signed_nanos()),
        ok.to_owned(),
        cell_if(has_version, version.number()),
    ]
}

fn verdict_cells(record: &Record, violated: ViolatedGuarantees) -> [String; 3] {
    let (behind, overdue) = match record.outcome {
        Outcome::Write { .. } => Default::default(),
        Outcome::Read { behind: 0, .. } => ("0".to_owned(), "0".to_owned()),
        Outcome::Read {
            behind,
            first_missed,
        } => (
            behind.to_string(),
            record.begun.since(first_missed).as_nanos().to_string(),
        ),
    };
    let names = Guarantee::ALL
        .into_iter()
        .filter(|&guarantee| violated.contains(guarantee));
    [behind, overdue, names.map(Guarantee::name).join(" ")]
}

fn cell_if(is_known: bool, value: impl std::fmt::Display) -> String {
    if is_known {
        value.to_string()
    } else {
        String::new()
    }
}
