//! Reads delimited text, such as CSV or TSV, with a header row.

use csv::StringRecord;
use serde::Deserialize;

use edgelag_base::csv_line::{FieldSplitter, detect_delimiter};
use edgelag_base::words::pluralize;

use super::{LineCount, SkipReason, read_lines};

/// A table with at least two columns, delimited by tabs, semicolons, pipes, or commas.
pub(crate) struct Table<'t> {
    text: &'t str,
    header: &'t str,
    delimiter: u8,
    /// Lowercased column names.
    pub(crate) columns: StringRecord,
}

impl<'t> Table<'t> {
    /// Detects the delimiter and parses the header. Returns `None` if the header is missing or has
    /// only one field.
    pub(crate) fn new(text: &'t str) -> Option<Table<'t>> {
        let header = text
            .lines()
            .find(|line| !line.trim().is_empty() && !is_comment(line))?;
        let delimiter = detect_delimiter(header.as_bytes());

        let names = split(&mut FieldSplitter::new(delimiter), header).ok()?;
        if names.len() < 2 {
            return None;
        }
        Some(Table {
            text,
            header,
            delimiter,
            columns: names.iter().map(str::to_lowercase).collect(),
        })
    }

    /// Returns whether `text` is a table with every column in `names`, which must be lowercase.
    pub(crate) fn has_columns(text: &str, names: &[&str]) -> bool {
        Table::new(text).is_some_and(|table| names.iter().all(|name| table.has_column(name)))
    }

    pub(crate) fn has_column(&self, name: &str) -> bool {
        self.columns.iter().any(|column| column == name)
    }

    /// Returns whether any column name contains one of `keywords` as a whole word.
    pub(crate) fn has_word(&self, keywords: &[&str]) -> bool {
        self.columns
            .iter()
            .flat_map(words)
            .any(|word| keywords.contains(&word))
    }

    /// Calls `read_row` on each data row. Ignores repeated headers, which appear in concatenated
    /// files.
    pub(crate) fn read_rows(
        &self,
        mut read_row: impl FnMut(Row) -> Result<(), SkipReason>,
    ) -> LineCount {
        let mut splitter = FieldSplitter::new(self.delimiter);

        read_lines(self.text, |line| {
            if line == self.header {
                return Ok(());
            }
            if is_comment(line) {
                return Err(SkipReason::Unneeded("comments"));
            }

            let fields = split(&mut splitter, line)?;
            read_row(Row::new(&self.columns, &fields)?)
        })
    }
}

/// Splits a line into trimmed fields.
fn split(splitter: &mut FieldSplitter, line: &str) -> Result<StringRecord, SkipReason> {
    let fields = splitter
        .split(line.as_bytes())
        .map_err(|error| SkipReason::unreadable(error.message))?;
    let mut fields = StringRecord::from_byte_record_lossy(fields.clone());
    fields.trim();
    Ok(fields)
}

/// Returns whether `line` is a comment (`#` followed by a space) or a spreadsheet's delimiter hint,
/// such as `sep=;`.
fn is_comment(line: &str) -> bool {
    line.starts_with("sep=") || line.starts_with("# ")
}

/// Splits a column name into words: `read p99.9 (ms)` yields `read`, `p99.9`, and `ms`.
pub(crate) fn words(name: &str) -> impl DoubleEndedIterator<Item = &str> + Clone {
    name.split(|character: char| !character.is_alphanumeric() && character != '.')
        .filter(|word| !word.is_empty())
}

/// A row with exactly one field per column.
#[derive(Clone, Copy)]
pub(crate) struct Row<'r> {
    columns: &'r StringRecord,
    pub(crate) fields: &'r StringRecord,
}

impl<'r> Row<'r> {
    /// Pairs `fields` with `columns`. Fails if the counts differ, since the fields could be
    /// misaligned.
    pub(crate) fn new(
        columns: &'r StringRecord,
        fields: &'r StringRecord,
    ) -> Result<Self, SkipReason> {
        if fields.len() != columns.len() {
            return Err(SkipReason::unreadable(format!(
                "the row has {}, but the header has {}",
                pluralize(fields.len(), "field"),
                columns.len()
            )));
        }
        Ok(Row { columns, fields })
    }

    /// Deserializes the row into `T`, matching struct fields to columns by name.
    pub(crate) fn parse<T: Deserialize<'r>>(self) -> Result<T, SkipReason> {
        let result = self.fields.deserialize(Some(self.columns));
        result.map_err(|error| match error.kind() {
            csv::ErrorKind::Deserialize { err, .. } => {
                let column = err
                    .field()
                    .and_then(|index| self.columns.get(index as usize));
                match column {
                    Some(column) => SkipReason::unreadable(format!("`{column}`: {}", err.kind())),
                    None => SkipReason::unreadable(err.kind()),
                }
            }
            _ => SkipReason::unreadable(error),
        })
    }
}
