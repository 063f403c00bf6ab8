//! Writes RFC 4180 CSV in UTF-8, with `.` as the decimal separator.

use edgelag_model::case::SweepAxis;

use super::columns::header;
use crate::contents::ResultFile;

const CANNOT_FAIL: &str = "memory can be written, and each line has the columns of its table";

/// An in-memory CSV writer for one of the [`TABLES`](crate::TABLES).
pub(super) struct CsvTable {
    name: String,
    writer: csv::Writer<Vec<u8>>,
    has_rows: bool,
}

impl CsvTable {
    /// Creates the table for the file `name` and writes its header row.
    pub(super) fn new(name: &str) -> CsvTable {
        CsvTable::with_axes(name, &[])
    }

    /// Creates a table like `new`, but expands the schema's sweep placeholder, if any, into one
    /// column per axis.
    pub(super) fn with_axes(name: &str, axes: &[SweepAxis]) -> CsvTable {
        let mut writer = csv::Writer::from_writer(Vec::new());
        writer.write_record(header(name, axes)).expect(CANNOT_FAIL);
        CsvTable {
            name: name.to_owned(),
            writer,
            has_rows: false,
        }
    }

    /// Appends a row. Panics unless it has exactly one cell per column.
    pub(super) fn push_row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.writer.write_record(cells).expect(CANNOT_FAIL);
        self.has_rows = true;
    }

    /// Returns true if the table has at least one data row.
    pub(super) fn has_rows(&self) -> bool {
        self.has_rows
    }

    pub(super) fn finish(self) -> ResultFile {
        (self.name, self.writer.into_inner().expect(CANNOT_FAIL))
    }
}

/// Builds the CSV file `name` from its standard header and `rows`.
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
