//! Reads the rows of a trace file, one after another.

use std::io;

use csv::ByteRecord;

use edgelag_base::csv_line::FieldSplitter;
use edgelag_base::{Bytes, Duration, InputError, LocationIx, SourceFile, Time};

use super::header::ColumnLayout;
use super::http_log::{HttpLog, LoggedRequest};
use super::lines::{BadRow, LineReader};
use super::reader::{TraceReader, operation_kind, quote_field};
use super::spec::ColumnsSpec;
use super::time_unit::{TimeUnit, parse_digits};
use crate::workload::OpKind;
use crate::workload::keys::MAX_VALUE_SIZE;

/// One operation of a trace.
#[derive(Clone, Copy, Debug)]
pub struct TraceRow<'a> {
    /// When the operation begins; `None` if that is before the start of the trial.
    pub at: Option<Time>,
    /// The location of the client, if the trace contains it.
    pub location: Option<LocationIx>,
    /// What the client does with the key; a read if the trace does not say.
    pub kind: OpKind,
    /// The name of the key. It need not be UTF-8.
    pub key: &'a [u8],
    /// The size of the value, if the trace contains it.
    pub(crate) size: Option<Bytes>,
    /// Time to live in caches, if the trace contains it.
    pub ttl: Option<Duration>,
    /// Time after which the written value expires, if the trace contains it.
    pub expires: Option<Duration>,
}

/// An open trace file.
pub struct TraceRows {
    lines: LineReader,
    format: TraceFormat,
    parser: RowParser,
}

/// The format of a trace, with what is needed to read it.
enum TraceFormat {
    Csv {
        splitter: Box<FieldSplitter>,
        columns: ColumnLayout,
        /// Whether [`TraceRows::read`] still has to return the current line. This is the case for
        /// the first line of a file without a header, which `open` has read to count the columns.
        is_line_pending: bool,
    },
    Log {
        log: HttpLog,
        /// The request from which the last row borrows its key.
        current: LoggedRequest,
    },
}

impl TraceFormat {
    /// Recognizes the format by the current line, which is the first.
    fn detect(lines: &mut LineReader, reader: &TraceReader) -> Result<TraceFormat, InputError> {
        let spec = &reader.spec;
        let Some(log) = HttpLog::open(lines)? else {
            return Ok(TraceFormat::Csv {
                splitter: Box::new(FieldSplitter::new(b',')),
                columns: ColumnLayout::new(lines.line(), reader)?,
                is_line_pending: !spec.header,
            });
        };

        if !spec.header || spec.columns != ColumnsSpec::default() {
            let error = InputError::new("it is a log with predefined fields");
            return Err(error.help("remove `columns` and `header` from `trace`"));
        }
        let current = LoggedRequest::default();
        Ok(TraceFormat::Log { log, current })
    }
}

impl TraceRows {
    /// Opens a trace and finds its columns.
    ///
    /// # Errors
    /// The file cannot be read, has no known format, or lacks a column. The message calls the file
    /// "it".
    pub fn open(file: &SourceFile, reader: &TraceReader) -> Result<TraceRows, InputError> {
        let to_input_error = |error: io::Error| InputError::new(error.to_string());
        let mut lines = file
            .open()
            .and_then(LineReader::new)
            .map_err(to_input_error)?;
        if !lines.advance().map_err(to_input_error)? {
            return Err(InputError::new(
                "it is empty; the first line must contain the column names",
            ));
        }

        let format = TraceFormat::detect(&mut lines, reader)?;
        let parser = RowParser {
            reader: reader.clone(),
            start: reader.start,
            previous_time: None,
            first_unsorted: None,
            has_decimals: false,
        };
        Ok(TraceRows {
            lines,
            format,
            parser,
        })
    }

    /// The next row, valid or not; `None` at the end. Reading can continue after a bad row.
    ///
    /// # Errors
    /// The rest of the file cannot be read.
    pub fn read(&mut self) -> io::Result<Option<Result<TraceRow<'_>, BadRow>>> {
        match &mut self.format {
            TraceFormat::Csv {
                splitter,
                columns,
                is_line_pending,
            } => {
                if *is_line_pending {
                    *is_line_pending = false;
                } else if !self.lines.advance()? {
                    return Ok(None);
                }

                let line = self.lines.number();
                let row = splitter
                    .split(self.lines.line())
                    .and_then(|record| self.parser.parse_record(record, columns, line));
                Ok(Some(row.map_err(|error| BadRow::new(line, error))))
            }
            TraceFormat::Log { log, current } => {
                *current = match log.read(&mut self.lines)? {
                    Some(Ok(request)) => request,
                    Some(Err(bad_row)) => return Ok(Some(Err(bad_row))),
                    None => return Ok(None),
                };

                let line = current.line;
                let row = self.parser.parse_request(current, log.has_locations);
                Ok(Some(row.map_err(|error| BadRow::new(line, error))))
            }
        }
    }

    /// Whether the trace says where its operations begin.
    pub fn has_locations(&self) -> bool {
        match &self.format {
            TraceFormat::Csv { columns, .. } => columns.location.is_some(),
            TraceFormat::Log { log, .. } => log.has_locations,
        }
    }

    /// Whether it is a log, and not CSV.
    pub fn is_http_log(&self) -> bool {
        matches!(self.format, TraceFormat::Log { .. })
    }

    /// The names of the unused columns of a CSV file.
    pub fn unused_columns(&self) -> &[String] {
        match &self.format {
            TraceFormat::Csv { columns, .. } => &columns.unused_columns,
            TraceFormat::Log { .. } => &[],
        }
    }

    /// The time of the file at which trials start, in nanoseconds. Unless the scenario sets it, it
    /// is known after the first valid row.
    pub fn start(&self) -> Option<u64> {
        self.parser.start
    }

    /// The number of the first line whose time is earlier than that of a row before it, if any.
    pub fn first_unsorted(&self) -> Option<u64> {
        self.parser.first_unsorted
    }

    /// Whether any time so far is written with decimals, and so is not rounded to seconds.
    pub fn has_decimals(&self) -> bool {
        self.parser.has_decimals
    }

    /// The SHA-256 of the file, after its last row has been read.
    pub fn sha256(&self) -> [u8; 32] {
        self.lines.sha256()
    }
}

/// Turns records and logged requests into rows, and checks that their times do not decrease.
struct RowParser {
    reader: TraceReader,
    /// The time of the file at which trials start.
    start: Option<u64>,
    /// The time in the file of the last valid row.
    previous_time: Option<u64>,
    first_unsorted: Option<u64>,
    has_decimals: bool,
}

impl RowParser {
    /// Parses the record on this line of a CSV file.
    fn parse_record<'a>(
        &mut self,
        record: &'a ByteRecord,
        columns: &ColumnLayout,
        line: u64,
    ) -> Result<TraceRow<'a>, InputError> {
        check_field_count(record, columns.field_count)?;
        let time_field = record[columns.time].trim_ascii();
        let time = self.parse_time(time_field)?;
        let mut row = self.parse_operation(record, columns)?;

        if !self.try_advance_time(time, line) {
            return Err(InputError::new(format!(
                "the time {} is earlier than in the previous row",
                quote_field(time_field)
            )));
        }
        self.has_decimals |= time_field.contains(&b'.');
        row.at = self.trial_time(time);
        Ok(row)
    }

    fn parse_request<'a>(
        &mut self,
        request: &'a LoggedRequest,
        has_locations: bool,
    ) -> Result<TraceRow<'a>, InputError> {
        if request.key.is_empty() {
            return Err(InputError::new("it has no path"));
        }
        let kind = match &request.method[..] {
            [] => OpKind::Read,
            method => operation_kind(method).ok_or_else(|| {
                InputError::new(format!(
                    "{} is not a read or write method",
                    quote_field(method)
                ))
            })?,
        };
        let location = if has_locations {
            Some(self.reader.find_location(&request.location)?)
        } else {
            None
        };

        if !self.try_advance_time(request.time, request.line) {
            return Err(InputError::new("its time is earlier than in previous rows"));
        }
        Ok(TraceRow {
            at: self.trial_time(request.time),
            location,
            kind,
            key: &request.key,
            // The logged bytes include headers, and nothing of a value that was not modified.
            size: None,
            ttl: None,
            expires: None,
        })
    }

    /// Notes the time of a valid row. Returns whether no row before it has a later one.
    fn try_advance_time(&mut self, time: u64, line: u64) -> bool {
        if self.previous_time.is_some_and(|previous| time < previous) {
            self.first_unsorted.get_or_insert(line);
            return false;
        }
        self.previous_time = Some(time);
        true
    }

    /// Converts a time of the file; `None` if it lies before the start of a trial.
    fn trial_time(&mut self, time: u64) -> Option<Time> {
        let start = *self.start.get_or_insert(time);
        let since_start = time.checked_sub(start)?;
        Some(Time::ZERO + Duration::from_nanos(since_start))
    }

    fn parse_time(&self, field: &[u8]) -> Result<u64, InputError> {
        if let Some(time) = self.reader.parse_time(field) {
            return Ok(time);
        }

        // A scenario can name any of the user's files, and its content must not leak into messages.
        // Quote the field only if a valid row has shown that the file is a trace, or if the field
        // looks like a time and so cannot hold a secret.
        let is_known_trace = self.previous_time.is_some();
        let looks_like_time = field
            .iter()
            .all(|byte| byte.is_ascii_digit() || b" .:+-TZ".contains(byte));
        let description = if is_known_trace || looks_like_time {
            quote_field(field)
        } else {
            "this field".to_owned()
        };
        Err(self.reader.invalid_time_error(field, &description))
    }

    /// Parses all fields but the time.
    fn parse_operation<'a>(
        &self,
        record: &'a ByteRecord,
        columns: &ColumnLayout,
    ) -> Result<TraceRow<'a>, InputError> {
        let key = record[columns.key].trim_ascii();
        if key.is_empty() {
            return Err(InputError::new("it has no key"));
        }
        let kind = match columns.operation {
            Some(column) => parse_kind(record[column].trim_ascii())?,
            None => OpKind::Read,
        };
        let location = match columns.location {
            Some(column) => Some(self.reader.find_location(record[column].trim_ascii())?),
            None => None,
        };

        let size = parse_size(optional_field(record, columns.size))?;
        let ttl = parse_ttl(optional_field(record, columns.ttl))?;
        let expires = parse_ttl(optional_field(record, columns.expires))?;
        let writes_value = matches!(kind, OpKind::Write | OpKind::Update);

        Ok(TraceRow {
            at: None,
            location,
            kind,
            key,
            size,
            ttl,
            expires: if writes_value { expires } else { None },
        })
    }
}

fn check_field_count(record: &ByteRecord, expected: usize) -> Result<(), InputError> {
    let count = record.len();
    if count == expected {
        return Ok(());
    }

    let fields = if count == 1 { "field" } else { "fields" };
    Err(InputError::new(format!(
        "it has {count} {fields}, but the first line has {expected}"
    )))
}

/// A trimmed field; empty if the trace does not have the column.
fn optional_field(record: &ByteRecord, column: Option<usize>) -> &[u8] {
    match column {
        Some(column) => record[column].trim_ascii(),
        None => &[],
    }
}

fn parse_kind(field: &[u8]) -> Result<OpKind, InputError> {
    operation_kind(field).ok_or_else(|| {
        InputError::new(format!(
            "{} is not an operation; use read, write, update or delete, \
             or names such as get, set, incr or del",
            quote_field(field)
        ))
    })
}

/// Parses a size in bytes; `None` if the field is empty.
fn parse_size(field: &[u8]) -> Result<Option<Bytes>, InputError> {
    if field.is_empty() {
        return Ok(None);
    }

    match parse_digits(field) {
        Some(bytes) if bytes <= MAX_VALUE_SIZE.as_u64() => Ok(Some(Bytes::new(bytes))),
        _ => Err(InputError::new(format!(
            "{} is not a size in bytes",
            quote_field(field)
        ))),
    }
}

/// Parses a time to live in seconds; `None` if the field is empty or 0.
fn parse_ttl(field: &[u8]) -> Result<Option<Duration>, InputError> {
    if field.is_empty() {
        return Ok(None);
    }
    let Some(nanos) = TimeUnit::Seconds.parse(field) else {
        return Err(InputError::new(format!(
            "{} is not a TTL in seconds",
            quote_field(field)
        )));
    };
    if nanos > 0 {
        return Ok(Some(Duration::from_nanos(nanos)));
    }

    // A positive TTL that rounds to 0 must remain positive: 0 would select the default.
    match String::from_utf8_lossy(field).parse::<f64>() {
        Ok(seconds) if seconds > 0.0 => Ok(Some(Duration::from_nanos(1))),
        _ => Ok(None),
    }
}
