//! Writes tables as CSV.

use super::columns::header;
use crate::contents::ResultFile;
use edgelag_core::case::SweepAxis;

/// Writes a table of [`TABLES`](crate::TABLES).
pub(crate) fn csv(name: &str, rows: impl Iterator<Item = Vec<String>>) -> ResultFile {
    csv_by_axes(name, &[], rows)
}

/// Writes a table with a column for each axis of a sweep.
pub(crate) fn csv_by_axes(
    name: &str,
    axes: &[SweepAxis],
    rows: impl Iterator<Item = Vec<String>>,
) -> ResultFile {
    let mut writer = csv::Writer::from_writer(Vec::new());
    let in_memory = "a table in memory can be written";
    writer.write_record(header(name, axes)).expect(in_memory);
    for row in rows {
        writer.write_record(&row).expect(in_memory);
    }
    (name.to_owned(), writer.into_inner().expect(in_memory))
}
