//! Reads the output of `edgelag history export` without the program's own types.

use edgelag_core::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_world::History;

/// Offset in nanoseconds that makes all times positive.
pub(crate) const ZERO: u64 = 1 << 62;

/// An operation.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) client: String,
    pub(crate) op: String,
    pub(crate) key: String,
    pub(crate) start: u64,
    pub(crate) end: Option<u64>,
    pub(crate) ok: bool,
    pub(crate) version: Option<u64>,
    pub(crate) behind: Option<u64>,
    pub(crate) overdue: Option<u64>,
}

/// The rows of a history. Writes end with the answer to their client or with their commit.
pub(crate) fn rows(case: &Case, history: &History, write_end: WriteEnd) -> Vec<Row> {
    let mut bytes = Vec::new();
    write_history(&mut bytes, case, history, write_end, HistoryColumns::Judged).unwrap();
    let mut reader = csv::Reader::from_reader(&bytes[..]);
    let number = |text: &str| text.parse::<u64>().ok();
    let time = |text: &str| {
        text.parse::<i64>()
            .ok()
            .map(|nanos| ZERO.wrapping_add_signed(nanos))
    };
    let rows = reader.records().map(|row| {
        let row = row.unwrap();
        Row {
            client: row[0].to_owned(),
            op: row[1].to_owned(),
            key: row[2].to_owned(),
            start: time(&row[4]).unwrap(),
            end: time(&row[5]),
            ok: &row[6] == "ok",
            version: number(&row[7]),
            behind: number(&row[8]),
            overdue: number(&row[9]),
        }
    });
    rows.collect()
}

impl Row {
    pub(crate) fn reads(&self) -> bool {
        self.op == "read"
    }
}
