//! Resolves a CSV trace's columns from its first line, and diagnoses files that aren't traces.

use edgelag_base::InputError;
use edgelag_base::csv_line::FieldSplitter;

use super::reader::{TraceReader, operation_kind};
use super::spec::ColumnRef;

/// Magic numbers for the unsupported compression formats: zstd, xz, bzip2, and zip.
const COMPRESSED_MAGIC: [&[u8]; 4] = [b"\x28\xB5\x2F\xFD", b"\xFD7zXZ", b"BZh", b"PK\x03\x04"];

/// Typical trace column names. A real header usually contains at least one.
const COMMON_NAMES: [&str; 16] = [
    "time",
    "timestamp",
    "ts",
    "date",
    "key",
    "object",
    "object_id",
    "obj_id",
    "url",
    "location",
    "region",
    "operation",
    "op",
    "method",
    "size",
    "ttl",
];

/// The maximum length of a plausible column name.
const MAX_NAME_BYTES: usize = 40;

/// The maximum number of column names to list in an error message.
const MAX_LISTED_COLUMNS: usize = 20;

/// The zero-based field index of each trace column.
#[derive(Clone, Debug)]
pub(super) struct ColumnLayout {
    pub(super) time: usize,
    pub(super) key: usize,
    pub(super) location: Option<usize>,
    pub(super) operation: Option<usize>,
    pub(super) size: Option<usize>,
    pub(super) ttl: Option<usize>,
    pub(super) expires: Option<usize>,
    /// The required number of fields per row.
    pub(super) field_count: usize,
    /// Header names that map to no trace field. Empty if no header was recognized.
    pub(super) unused_columns: Vec<String>,
}

impl ColumnLayout {
    /// Resolves the layout from the file's first line, which may be a header or a data row.
    ///
    /// # Errors
    /// Fails if the file isn't CSV, or if a column is missing or ambiguous.
    pub(super) fn new(line: &[u8], reader: &TraceReader) -> Result<ColumnLayout, InputError> {
        check_file_type(line)?;
        let first_line = FirstLine {
            text: line,
            fields: split_fields(line)?,
            is_header: reader.spec.header,
        };
        let columns = &reader.spec.columns;

        let time = first_line.require(columns.time.as_ref(), "time")?;
        let key = first_line.require(columns.key.as_ref(), "key")?;
        if first_line.is_header
            && reader
                .parse_time(first_line.fields[time].as_bytes())
                .is_some()
        {
            return Err(first_line.missing_header_error());
        }

        let location = first_line.find(columns.location.as_ref(), "location")?;
        let mut operation = first_line.find(columns.operation.as_ref(), "operation")?;
        if columns.operation.is_none() {
            operation = operation.or(first_line.find(None, "op")?);
        }
        let size = first_line.find(columns.size.as_ref(), "size")?;
        // Cache TTLs have no effect unless the namespace has a cache.
        let ttl = if reader.has_cache {
            first_line.find(columns.ttl.as_ref(), "ttl")?
        } else {
            None
        };
        let expires = first_line.find(columns.expires.as_ref(), "expires")?;

        let mut layout = ColumnLayout {
            time,
            key,
            location,
            operation,
            size,
            ttl,
            expires,
            field_count: first_line.fields.len(),
            unused_columns: Vec::new(),
        };
        if first_line.is_header && first_line.is_safe_to_quote() {
            for (index, name) in first_line.fields.into_iter().enumerate() {
                if !layout.uses(index) {
                    layout.unused_columns.push(name);
                }
            }
        }
        Ok(layout)
    }

    fn uses(&self, index: usize) -> bool {
        let optional = [
            self.location,
            self.operation,
            self.size,
            self.ttl,
            self.expires,
        ];
        index == self.time || index == self.key || optional.contains(&Some(index))
    }
}

struct FirstLine<'a> {
    text: &'a [u8],
    fields: Vec<String>,
    /// Whether the scenario declares this line to be a header.
    is_header: bool,
}

impl FirstLine<'_> {
    /// Calls [`FirstLine::find`], treating a missing column as an error.
    fn require(&self, selector: Option<&ColumnRef>, setting: &str) -> Result<usize, InputError> {
        self.find(selector, setting)?
            .ok_or_else(|| self.missing_column_error(setting, setting))
    }

    /// Returns a column's field index. `selector` is the scenario's `columns.<setting>` value, if
    /// set.
    ///
    /// An explicit selector must match a column. Without a selector, this method uses `setting` as
    /// the column name, and returns `None` if there is no header or no match.
    fn find(
        &self,
        selector: Option<&ColumnRef>,
        setting: &str,
    ) -> Result<Option<usize>, InputError> {
        match selector {
            Some(&ColumnRef::Number(number)) => self.find_by_number(number).map(Some),
            Some(ColumnRef::Name(name)) => match self.find_by_name(name, setting)? {
                Some(index) => Ok(Some(index)),
                None => Err(self.missing_column_error(name, setting)),
            },
            None if self.is_header => self.find_by_name(setting, setting),
            None => Ok(None),
        }
    }

    fn find_by_number(&self, number: usize) -> Result<usize, InputError> {
        let count = self.fields.len();
        if number > count {
            return Err(InputError::new(format!(
                "it has no column {number}; its first line has {count} fields"
            )));
        }
        Ok(number - 1)
    }

    fn find_by_name(&self, name: &str, setting: &str) -> Result<Option<usize>, InputError> {
        if !self.is_header {
            let error = InputError::new(format!(
                "it has no header, so column `{name}` cannot be found by name"
            ));
            return Err(error.help(format!("use the column number: columns.{setting} = 1")));
        }

        let mut matches = (0..self.fields.len()).filter(|&index| self.fields[index] == name);
        let Some(first) = matches.next() else {
            return Ok(None);
        };
        let Some(second) = matches.next() else {
            return Ok(Some(first));
        };

        // A repeated numeric "name" means this line is really a data row.
        if is_number(name) {
            return Err(self.missing_header_error());
        }
        let error = InputError::new(format!("it has two columns named `{name}`"));
        Err(error.help(format!(
            "use the column number: columns.{setting} = {} or {}",
            first + 1,
            second + 1
        )))
    }

    /// Builds the error for a missing column, with a hint about the likely cause.
    fn missing_column_error(&self, name: &str, setting: &str) -> InputError {
        if !self.is_header {
            return InputError::new("it has no header")
                .help(format!("use the column number: columns.{setting} = 1"));
        }

        let error = InputError::new(format!("it has no column `{name}`"));
        if let Some(separators) = self.unsupported_delimiter() {
            return error.help(format!(
                "separate columns with commas; the first line contains {separators}"
            ));
        }
        if self.fields.iter().any(|field| is_number(field)) {
            return self.missing_header_error();
        }
        if !self.is_safe_to_quote() {
            return error.help(
                "the first line of a trace must contain the column names, \
                 such as time,key,location",
            );
        }

        let names = &self.fields[..self.fields.len().min(MAX_LISTED_COLUMNS)];
        error.help(format!(
            "its columns are `{}`; select one: columns.{setting} = \"…\"",
            names.join("`, `")
        ))
    }

    /// Returns the delimiter's name if the line appears to use semicolons or tabs instead of
    /// commas.
    fn unsupported_delimiter(&self) -> Option<&'static str> {
        if self.fields.len() != 1 {
            None
        } else if self.text.contains(&b';') {
            Some("semicolons")
        } else if self.text.contains(&b'\t') {
            Some("tabs")
        } else {
            None
        }
    }

    /// Builds the error for a data row found in place of the header.
    fn missing_header_error(&self) -> InputError {
        // Twitter's cache traces use this layout: time, key, key size, value size, client,
        // operation, TTL.
        let is_twitter =
            self.fields.len() == 7 && operation_kind(self.fields[5].as_bytes()).is_some();
        let columns = if is_twitter {
            "time = 1, key = 2, size = 4, operation = 6, ttl = 7"
        } else {
            "time = 1, key = 2"
        };

        InputError::new("it has no header; its first line is a row").help(format!(
            "set header = false and select columns by number: columns = {{ {columns} }}"
        ))
    }

    /// Returns true if the fields look enough like column names to echo in diagnostics. Quoting an
    /// arbitrary file could leak secrets.
    fn is_safe_to_quote(&self) -> bool {
        self.fields.iter().all(|field| looks_like_name(field))
            && self.fields.iter().any(|field| is_common_name(field))
    }
}

/// Splits the first line into trimmed strings.
fn split_fields(line: &[u8]) -> Result<Vec<String>, InputError> {
    let mut splitter = FieldSplitter::new(b',');
    let record = splitter
        .split(line)
        .map_err(|error| InputError::new(format!("in its first line, {}", error.message)))?;

    let fields = record
        .iter()
        .map(|field| String::from_utf8_lossy(field.trim_ascii()).into_owned());
    Ok(fields.collect())
}

fn is_number(field: &str) -> bool {
    field.parse::<f64>().is_ok()
}

fn looks_like_name(field: &str) -> bool {
    field.len() <= MAX_NAME_BYTES
        && field
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, ' ' | '_' | '-' | '.'))
}

fn is_common_name(field: &str) -> bool {
    COMMON_NAMES
        .iter()
        .any(|name| field.eq_ignore_ascii_case(name))
}

/// Sniffs the first line to reject common unsupported file types.
fn check_file_type(line: &[u8]) -> Result<(), InputError> {
    if COMPRESSED_MAGIC.iter().any(|magic| line.starts_with(magic)) {
        let error = InputError::new("it is compressed");
        return Err(error.help("decompress it, or compress it with gzip"));
    }

    let is_binary = line
        .iter()
        .any(|&byte| byte.is_ascii_control() && byte != b'\t');
    if is_binary {
        return Err(InputError::new("it is not CSV; its first line is not text"));
    }

    let text = String::from_utf8_lossy(line);
    if text.starts_with('{') || text.starts_with("[{") {
        let error = InputError::new("it is JSON or NDJSON, not CSV");
        return Err(error.help("convert it to CSV, for example: jq -r '[.time, .key] | @csv'"));
    }
    if text.contains("current ops/sec") || text.contains("[OVERALL]") {
        let message = "it is a YCSB report, not CSV; it contains no individual operations";
        let help = "to simulate the same workload, replace `trace` with mix.ycsb = \"A\"";
        return Err(InputError::new(message).help(help));
    }
    Ok(())
}
