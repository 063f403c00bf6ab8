//! Streams validated rows from a CSV trace or HTTP log.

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

/// A parsed trace operation whose key hasn't been interned yet.
#[derive(Clone, Copy, Debug)]
pub struct TraceRow<'a> {
    /// The operation's start time, or `None` if it precedes the trial.
    pub at: Option<Time>,
    /// The client's location, if recorded.
    pub location: Option<LocationIx>,
    /// The operation type. Defaults to a read.
    pub kind: OpKind,
    /// The key name, which may not be valid UTF-8.
    pub key: &'a [u8],
    /// The value size, if recorded.
    pub(crate) size: Option<Bytes>,
    /// The cache TTL, if recorded.
    pub ttl: Option<Duration>,
    /// The written value's lifetime, if recorded.
    pub expires: Option<Duration>,
}

/// A streaming row reader for one trace file.
pub struct TraceRows {
    lines: LineReader,
    format: TraceFormat,
    parser: RowParser,
}

/// Format-specific parser state.
enum TraceFormat {
    Csv {
        splitter: Box<FieldSplitter>,
        columns: ColumnLayout,
        /// Whether [`TraceRows::read`] must parse the current line before advancing. In a
        /// headerless file, `open` has already read the first data row to count the columns.
        is_line_pending: bool,
    },
    Log {
        log: HttpLog,
        /// The latest request, kept so that the returned row can borrow its key.
        current: LoggedRequest,
    },
}

impl TraceFormat {
    /// Detects the file format. `lines` must be positioned on the first line.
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
    /// Opens a trace, detecting its format and column layout.
    ///
    /// # Errors
    /// Fails if the file is unreadable, in an unknown format, or missing a column. Error messages
    /// refer to the file as "it", so the caller must supply the name.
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
            other_methods: 0,
        };
        Ok(TraceRows {
            lines,
            format,
            parser,
        })
    }

    /// Reads the next row, or returns `None` at EOF. A `BadRow` is recoverable: the caller can keep
    /// reading.
    ///
    /// # Errors
    /// Fails if reading the file fails.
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
                *current = loop {
                    match log.read(&mut self.lines)? {
                        Some(Ok(request)) if is_other_method(&request.method) => {
                            self.parser.other_methods += 1;
                        }
                        Some(Ok(request)) => break request,
                        Some(Err(bad_row)) => return Ok(Some(Err(bad_row))),
                        None => return Ok(None),
                    }
                };

                let line = current.line;
                let row = self.parser.parse_request(current, log.has_locations);
                Ok(Some(row.map_err(|error| BadRow::new(line, error))))
            }
        }
    }

    /// Returns true if the trace records client locations.
    pub fn has_locations(&self) -> bool {
        match &self.format {
            TraceFormat::Csv { columns, .. } => columns.location.is_some(),
            TraceFormat::Log { log, .. } => log.has_locations,
        }
    }

    /// Returns true if the trace is an HTTP log rather than a CSV file.
    pub fn is_http_log(&self) -> bool {
        matches!(self.format, TraceFormat::Log { .. })
    }

    /// Returns the names of the CSV columns that replay ignores.
    pub fn unused_columns(&self) -> &[String] {
        match &self.format {
            TraceFormat::Csv { columns, .. } => &columns.unused_columns,
            TraceFormat::Log { .. } => &[],
        }
    }

    /// Returns the trace timestamp at which trials start, in nanoseconds. If the scenario doesn't
    /// set one, the result is `None` until the first valid row is read.
    pub fn start(&self) -> Option<u64> {
        self.parser.start
    }

    /// Returns the line number of the first out-of-order row seen so far.
    pub fn first_unsorted(&self) -> Option<u64> {
        self.parser.first_unsorted
    }

    /// Returns true if any CSV timestamp so far had a decimal point, a sign that times weren't
    /// rounded to seconds.
    pub fn has_decimals(&self) -> bool {
        self.parser.has_decimals
    }

    /// Returns how many logged requests so far were skipped because they neither read nor write.
    pub fn other_methods(&self) -> u64 {
        self.parser.other_methods
    }

    /// Returns the file's SHA-256 digest. The result is only valid at EOF.
    pub fn sha256(&self) -> [u8; 32] {
        self.lines.sha256()
    }
}

/// Returns true for an HTTP method that touches no value, such as `OPTIONS`.
fn is_other_method(method: &[u8]) -> bool {
    !method.is_empty()
        && method.iter().all(u8::is_ascii_uppercase)
        && operation_kind(method).is_none()
}

/// Converts CSV records and log entries to rows, enforcing nondecreasing timestamps.
struct RowParser {
    reader: TraceReader,
    /// The trace timestamp at which trials start, in nanoseconds.
    start: Option<u64>,
    /// The last valid row's timestamp, in nanoseconds.
    previous_time: Option<u64>,
    first_unsorted: Option<u64>,
    has_decimals: bool,
    other_methods: u64,
}

impl RowParser {
    /// Parses the CSV record from line number `line`.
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
            // Logged byte counts aren't value sizes: they include headers, and a 304 response has
            // no body.
            size: None,
            ttl: None,
            expires: None,
        })
    }

    /// Records a valid row's timestamp, or returns false if the row is out of order.
    fn try_advance_time(&mut self, time: u64, line: u64) -> bool {
        if self.previous_time.is_some_and(|previous| time < previous) {
            self.first_unsorted.get_or_insert(line);
            return false;
        }
        self.previous_time = Some(time);
        true
    }

    /// Converts a trace timestamp to trial time, or returns `None` if it precedes the trial. The
    /// first call sets `start` if the scenario didn't.
    fn trial_time(&mut self, time: u64) -> Option<Time> {
        let start = *self.start.get_or_insert(time);
        let since_start = time.checked_sub(start)?;
        Some(Time::ZERO + Duration::from_nanos(since_start))
    }

    fn parse_time(&self, field: &[u8]) -> Result<u64, InputError> {
        if let Some(time) = self.reader.parse_time(field) {
            return Ok(time);
        }

        // A scenario can point at any of the user's files, so errors must not leak file contents.
        // Quoting is safe only if an earlier valid row proved that this is a trace, or if the field
        // looks like a timestamp.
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

    /// Parses every field except the timestamp, leaving `at` unset.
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

/// Returns the trimmed field, or an empty slice if the column is absent.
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

/// Parses a byte count, returning `None` for an empty field.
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

/// Parses a TTL in seconds, returning `None` if the field is empty or zero.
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

    // Round a sub-nanosecond TTL up, because zero means "use the default."
    match String::from_utf8_lossy(field).parse::<f64>() {
        Ok(seconds) if seconds > 0.0 => Ok(Some(Duration::from_nanos(1))),
        _ => Ok(None),
    }
}
