//! Reads web server access logs, CloudFront standard logs, and Cloudflare Logpush files as traces.
//!
//! Replay needs requests in time order, but a CDN merges logs from many servers, which leaves them
//! only roughly sorted. A bounded reorder buffer (a min-heap) restores the order.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io;

use serde::de::IgnoredAny;
use serde_json::Value;

use edgelag_base::InputError;
use edgelag_base::limits::TRACE_SORTING_BYTES;

use super::date_time::parse_date_time;
use super::lines::{BadRow, LineReader};
use super::log_formats::{AccessLine, CLOUDFRONT_FIELDS, CLOUDFRONT_VERSION, CloudflareLine};
use super::reader::quote_field;
use super::time_unit::TimeUnit;

const VERSION_DIRECTIVE: &[u8] = CLOUDFRONT_VERSION.as_bytes();
const FIELDS_DIRECTIVE: &[u8] = CLOUDFRONT_FIELDS.as_bytes();

/// A parsed log entry, ordered by time with ties broken by line number.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) struct LoggedRequest {
    /// Nanoseconds since the Unix epoch.
    pub(super) time: u64,
    /// The one-based line number.
    pub(super) line: u64,
    /// The cache key, derived from the request URL.
    pub(super) key: Vec<u8>,
    /// The point of presence (PoP) code, or empty if not logged.
    pub(super) location: Vec<u8>,
    /// The HTTP method, or empty if not logged.
    pub(super) method: Vec<u8>,
}

impl LoggedRequest {
    fn size_in_memory(&self) -> usize {
        size_of::<LoggedRequest>() + self.key.len() + self.location.len() + self.method.len()
    }
}

enum LogFormat {
    /// Holds the layout from the latest `#Fields` line, which can change in concatenated logs.
    CloudFront(CloudFrontColumns),
    Cloudflare,
    Access,
}

/// A log reader that yields requests in time order.
pub(super) struct HttpLog {
    format: LogFormat,
    /// Whether the log records each request's PoP.
    pub(super) has_locations: bool,
    /// Whether the `LineReader`'s current line is still unparsed.
    is_line_pending: bool,
    window: BinaryHeap<Reverse<LoggedRequest>>,
    window_bytes: usize,
}

impl HttpLog {
    /// Detects the log format, returning `None` if the file isn't an HTTP log. `lines` must be
    /// positioned on the first line.
    ///
    /// # Errors
    /// Fails if a CloudFront header is unreadable or lacks a required field.
    pub(super) fn open(lines: &mut LineReader) -> Result<Option<HttpLog>, InputError> {
        if lines.line().starts_with(VERSION_DIRECTIVE) {
            let to_input_error = |error: io::Error| InputError::new(error.to_string());
            if !lines.advance().map_err(to_input_error)?
                || !lines.line().starts_with(FIELDS_DIRECTIVE)
            {
                return Err(InputError::new("it has no `#Fields` line after `#Version`"));
            }
        }

        if let Some(names) = lines.line().strip_prefix(FIELDS_DIRECTIVE) {
            let columns = CloudFrontColumns::from_names(names)?;
            let has_locations = columns.location.is_some();
            let format = LogFormat::CloudFront(columns);
            return Ok(Some(HttpLog::new(format, has_locations)));
        }

        let Ok(first) = CloudflareLine::parse(lines.line()) else {
            let is_access_log = parse_access_line(lines.line()).is_some();
            return Ok(is_access_log.then(|| HttpLog::new(LogFormat::Access, false)));
        };
        let has_locations = first.edge_colo_code.is_some();
        Ok(Some(HttpLog::new(LogFormat::Cloudflare, has_locations)))
    }

    fn new(format: LogFormat, has_locations: bool) -> HttpLog {
        HttpLog {
            format,
            has_locations,
            is_line_pending: true,
            window: BinaryHeap::new(),
            window_bytes: 0,
        }
    }

    /// Refills the reorder buffer and pops the earliest request. Returns a `BadRow` as soon as a
    /// malformed line is read, and `None` once the log is exhausted.
    ///
    /// # Errors
    /// Fails on an I/O error or an overlong line.
    pub(super) fn read(
        &mut self,
        lines: &mut LineReader,
    ) -> io::Result<Option<Result<LoggedRequest, BadRow>>> {
        while self.window_bytes < TRACE_SORTING_BYTES {
            if self.is_line_pending {
                self.is_line_pending = false;
            } else if !lines.advance()? {
                break;
            }

            let line = lines.number();
            match self.format.parse(lines.line()) {
                Ok(Some(request)) => {
                    self.window_bytes += request.size_in_memory();
                    self.window.push(Reverse(LoggedRequest { line, ..request }));
                }
                Ok(None) => {}
                Err(error) => return Ok(Some(Err(BadRow::new(line, error)))),
            }
        }

        let Some(Reverse(earliest)) = self.window.pop() else {
            return Ok(None);
        };
        self.window_bytes -= earliest.size_in_memory();
        Ok(Some(Ok(earliest)))
    }
}

impl LogFormat {
    /// Parses one log line, returning `None` for a header directive.
    fn parse(&mut self, line: &[u8]) -> Result<Option<LoggedRequest>, InputError> {
        let columns = match self {
            LogFormat::CloudFront(columns) => columns,
            LogFormat::Cloudflare => return CloudflareLine::parse(line)?.into_request().map(Some),
            LogFormat::Access => {
                let request = parse_access_line(line).map(Some);
                return request.ok_or_else(|| InputError::new("it is not an access log line"));
            }
        };

        if let Some(names) = line.strip_prefix(FIELDS_DIRECTIVE) {
            *columns = CloudFrontColumns::from_names(names)?;
            return Ok(None);
        }
        if line.starts_with(VERSION_DIRECTIVE) {
            return Ok(None);
        }
        columns.parse(line).map(Some)
    }
}

fn parse_access_line(line: &[u8]) -> Option<LoggedRequest> {
    let text = String::from_utf8_lossy(line);
    let line = AccessLine::split(&text)?;
    Some(LoggedRequest {
        time: line.seconds()?.checked_mul(TimeUnit::Seconds.nanos())?,
        key: line.path.unwrap_or_default().into(),
        method: line.method.into(),
        ..LoggedRequest::default()
    })
}

/// Zero-based field indices for a CloudFront log line.
struct CloudFrontColumns {
    date: usize,
    time: usize,
    path: usize,
    location: Option<usize>,
    method: Option<usize>,
    field_count: usize,
}

impl CloudFrontColumns {
    /// Resolves the layout from the column names in a `#Fields:` directive.
    fn from_names(names: &[u8]) -> Result<CloudFrontColumns, InputError> {
        let names = String::from_utf8_lossy(names);
        let names: Vec<&str> = names.split_ascii_whitespace().collect();
        let find = |column: &str| names.iter().position(|&name| name == column);
        let require = |column: &str| {
            find(column)
                .ok_or_else(|| InputError::new(format!("its `#Fields` line lacks `{column}`")))
        };

        Ok(CloudFrontColumns {
            date: require("date")?,
            time: require("time")?,
            path: require("cs-uri-stem")?,
            location: find("x-edge-location"),
            method: find("cs-method"),
            field_count: names.len(),
        })
    }

    fn parse(&self, line: &[u8]) -> Result<LoggedRequest, InputError> {
        let fields: Vec<&[u8]> = line.split(|&byte| byte == b'\t').collect();
        if fields.len() != self.field_count {
            return Err(InputError::new(format!(
                "it does not have the {} tab-separated fields listed in `#Fields`",
                self.field_count
            )));
        }

        let date_time = [fields[self.date], fields[self.time]].join(&b' ');
        let Some(time) = parse_date_time(&date_time) else {
            let field = quote_field(&date_time);
            return Err(InputError::new(format!("{field} is not a date and time")));
        };

        // CloudFront's default cache key excludes the query string.
        let optional = |column: Option<usize>| column.map(|index| fields[index].to_vec());
        Ok(LoggedRequest {
            time,
            line: 0,
            key: fields[self.path].to_vec(),
            location: optional(self.location).unwrap_or_default(),
            method: optional(self.method).unwrap_or_default(),
        })
    }
}

impl CloudflareLine<IgnoredAny> {
    fn parse(line: &[u8]) -> Result<Self, InputError> {
        // Require an object, since serde also deserializes structs from arrays.
        if line.starts_with(b"{")
            && let Ok(entry) = serde_json::from_slice(line)
        {
            return Ok(entry);
        }
        Err(InputError::new(
            "it is not a Cloudflare log entry: expected a JSON object with `EdgeStartTimestamp`",
        ))
    }

    fn into_request(self) -> Result<LoggedRequest, InputError> {
        let Some(time) = parse_timestamp(&self.edge_start_timestamp) else {
            let field = quote_field(self.edge_start_timestamp.to_string().as_bytes());
            return Err(InputError::new(format!("{field} is not a time")));
        };
        let Some(key) = self.cache_key() else {
            return Err(InputError::new(
                "it has neither `ClientRequestURI` nor `ClientRequestPath`",
            ));
        };

        Ok(LoggedRequest {
            time,
            line: 0,
            key: key.into_bytes(),
            location: self.edge_colo_code.unwrap_or_default().into_bytes(),
            method: self.client_request_method.unwrap_or_default().into_bytes(),
        })
    }
}

/// Parses a date string or Unix timestamp into nanoseconds since the epoch. Logs don't record an
/// integer's unit, so it is inferred from the magnitude: only one unit yields a recent date.
fn parse_timestamp(value: &Value) -> Option<u64> {
    /// The earliest plausible timestamp (March 1973). A recent timestamp falls below this cutoff if
    /// the guessed unit is too small, such as milliseconds instead of seconds, because the result
    /// shrinks by a factor of at least 1,000.
    const EARLIEST_NANOS: u64 = 100_000_000_000_000_000;

    if let Some(text) = value.as_str() {
        return parse_date_time(text.as_bytes());
    }

    let number = value.as_u64()?;
    [
        TimeUnit::Nanos,
        TimeUnit::Micros,
        TimeUnit::Millis,
        TimeUnit::Seconds,
    ]
    .into_iter()
    .filter_map(|unit| number.checked_mul(unit.nanos()))
    .find(|&nanos| nanos >= EARLIEST_NANOS)
}
