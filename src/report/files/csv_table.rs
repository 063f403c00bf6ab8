//! Writes tables as CSV: RFC 4180, UTF-8, `.` as decimal point.

use edgelag_model::case::SweepAxis;

use super::columns::header;
use crate::contents::ResultFile;

const CANNOT_FAIL: &str = "memory can be written, and each line has the columns of its table";

/// A table of [`TABLES`](crate::TABLES) that is being written to memory.
pub(super) struct CsvTable {
    name: String,
    writer: csv::Writer<Vec<u8>>,
    has_rows: bool,
}

impl CsvTable {
    /// Starts the table with this file name, and writes its header.
    pub(super) fn new(name: &str) -> CsvTable {
        CsvTable::with_axes(name, &[])
    }

    /// Starts a table with a column for each axis of a sweep.
    pub(super) fn with_axes(name: &str, axes: &[SweepAxis]) -> CsvTable {
        let mut writer = csv::Writer::from_writer(Vec::new());
        writer.write_record(header(name, axes)).expect(CANNOT_FAIL);
        CsvTable {
            name: name.to_owned(),
            writer,
            has_rows: false,
        }
    }

    /// Appends a line, which must have a cell for each column.
    pub(super) fn push_row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.writer.write_record(cells).expect(CANNOT_FAIL);
        self.has_rows = true;
    }

    /// Whether it has more than its header.
    pub(super) fn has_rows(&self) -> bool {
        self.has_rows
    }

    pub(super) fn finish(self) -> ResultFile {
        (self.name, self.writer.into_inner().expect(CANNOT_FAIL))
    }
}

/// Writes a whole table at once.
pub fn csv(
    name: &str,
    rows: impl IntoIterator<Item = impl IntoIterator<Item = String>>,
) -> ResultFile {
    let mut table = CsvTable::new(name);
    for row in rows {
        table.push_row(row);
    }
    table.finish()
}
