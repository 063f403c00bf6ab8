//! Reads the output of `edgelag history export` without the program's own types.

use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::History;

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

    let mut rows = Vec::new();
    for record in csv::Reader::from_reader(&bytes[..]).records() {
        let cells = record.unwrap();
        rows.push(Row {
            client: cells[0].to_owned(),
            op: cells[1].to_owned(),
            key: cells[2].to_owned(),
            start: time(&cells[4]).unwrap(),
            end: time(&cells[5]),
            ok: &cells[6] == "ok",
            version: cells[7].parse().ok(),
            behind: cells[8].parse().ok(),
            overdue: cells[9].parse().ok(),
        });
    }
    rows
}

/// A time counted from [`ZERO`]. `None` for an empty cell.
fn time(cell: &str) -> Option<u64> {
    let nanos: i64 = cell.parse().ok()?;
    Some(ZERO.wrapping_add_signed(nanos))
}

impl Row {
    pub(crate) fn reads(&self) -> bool {
        self.op == "read"
    }
}
