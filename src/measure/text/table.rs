//! Tables whose first line names their columns.

use std::io::{Cursor, SeekFrom};

use csv::{Position, StringRecord, Trim};
use serde::Deserialize;

use edgelag_base::words::pluralize;

use super::{LineCount, Skip, read_lines};

/// Splits single lines into fields. A reader of the whole text would let one stray quote swallow
/// all lines up to the next.
struct Splitter<'t> {
    reader: csv::Reader<Cursor<&'t [u8]>>,
}

impl<'t> Splitter<'t> {
    fn new(delimiter: u8) -> Splitter<'t> {
        let reader = csv::ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .trim(Trim::All)
            .delimiter(delimiter)
            .from_reader(Cursor::default());
        Splitter { reader }
    }

    fn split(&mut self, line: &'t str, fields: &mut StringRecord) -> csv::Result<()> {
        // Building a reader takes much longer than reading a line.
        *self.reader.get_mut() = Cursor::new(line.as_bytes());
        self.reader.seek_raw(SeekFrom::Start(0), Position::new())?;
        self.reader.read_record(fields)?;
        Ok(())
    }
}

/// A table with at least two columns, separated by tabs, semicolons, bars or commas.
pub(crate) struct Table<'t> {
    text: &'t str,
    header: &'t str,
    delimiter: u8,
    /// The names of the columns, in lower case.
    pub(crate) columns: StringRecord,
}

impl<'t> Table<'t> {
    /// `None` if the first line has a single field.
    pub(crate) fn new(text: &'t str) -> Option<Table<'t>> {
        let header = text
            .lines()
            .find(|line| !line.trim().is_empty() && !is_comment(line))?;
        let delimiter = [b'\t', b';', b'|']
            .into_iter()
            .find(|byte| header.as_bytes().contains(byte))
            .unwrap_or(b',');

        let mut names = StringRecord::new();
        Splitter::new(delimiter).split(header, &mut names).ok()?;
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

    /// Whether the text is a table with all these columns, which are named in lower case.
    pub(crate) fn has_columns(text: &str, names: &[&str]) -> bool {
        Table::new(text).is_some_and(|table| names.iter().all(|name| table.has_column(name)))
    }

    pub(crate) fn has_column(&self, name: &str) -> bool {
        self.columns.iter().any(|column| column == name)
    }

    /// Whether the name of any column has one of these words.
    pub(crate) fn has_word(&self, wanted: &[&str]) -> bool {
        self.columns
            .iter()
            .flat_map(words)
            .any(|word| wanted.contains(&word))
    }

    /// Gives each row to `read_row`. The header may repeat, as in files that were joined.
    pub(crate) fn read_rows(&self, mut read_row: impl FnMut(Row) -> Result<(), Skip>) -> LineCount {
        let mut splitter = Splitter::new(self.delimiter);
        let mut fields = StringRecord::new();

        read_lines(self.text, |line| {
            if line == self.header {
                return Ok(());
            }
            if is_comment(line) {
                return Err(Skip::Unneeded("comments"));
            }

            splitter
                .split(line, &mut fields)
                .map_err(Skip::unreadable)?;
            read_row(Row::new(&self.columns, &fields)?)
        })
    }
}

/// Spreadsheets begin a file with `sep=;` to name its separator.
fn is_comment(line: &str) -> bool {
    line.starts_with("sep=") || line.starts_with("# ")
}

/// The words in the name of a column: `read p99.9 (ms)` has three.
pub(crate) fn words(name: &str) -> impl DoubleEndedIterator<Item = &str> + Clone {
    name.split(|character: char| !character.is_alphanumeric() && character != '.')
        .filter(|word| !word.is_empty())
}

/// A row with one field for each column.
#[derive(Clone, Copy)]
pub(crate) struct Row<'r> {
    columns: &'r StringRecord,
    pub(crate) fields: &'r StringRecord,
}

impl<'r> Row<'r> {
    /// Rejects a row of another length, whose fields may be in the wrong columns.
    pub(crate) fn new(columns: &'r StringRecord, fields: &'r StringRecord) -> Result<Self, Skip> {
        if fields.len() != columns.len() {
            return Err(Skip::unreadable(format!(
                "the row has {}, but the header has {}",
                pluralize(fields.len(), "field"),
                columns.len()
            )));
        }
        Ok(Row { columns, fields })
    }

    /// The row as a type whose fields have the names of columns.
    pub(crate) fn parse<T: Deserialize<'r>>(self) -> Result<T, Skip> {
        let parsed = self.fields.deserialize(Some(self.columns));
        parsed.map_err(|error| match error.kind() {
            csv::ErrorKind::Deserialize { err, .. } => {
                let column = err.field().and_then(|at| self.columns.get(at as usize));
                match column {
                    Some(column) => Skip::unreadable(format!("`{column}`: {}", err.kind())),
                    None => Skip::unreadable(err.kind()),
                }
            }
            _ => Skip::unreadable(error),
        })
    }
}
