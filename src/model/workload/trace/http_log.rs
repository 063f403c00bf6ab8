//! Logs as traces: access logs of web servers, the standard logs of CloudFront, and Cloudflare's
//! Logpush files of HTTP requests.
//!
//! A CDN collects its log from many servers, so the lines are only roughly in order of time. They
//! are sorted here, within a window of bounded size.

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

/// A request in a log. Requests sort by time, and then in the order of the file.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) struct LoggedRequest {
    /// Nanoseconds since 1970.
    pub(super) time: u64,
    /// Line number in the file, from 1.
    pub(super) line: u64,
    /// What the CDN caches the response by.
    pub(super) key: Vec<u8>,
    /// The code of the point of presence; empty if the log does not say.
    pub(super) location: Vec<u8>,
    /// The HTTP method; empty if the log does not say.
    pub(super) method: Vec<u8>,
}

impl LoggedRequest {
    fn size_in_memory(&self) -> usize {
        size_of::<LoggedRequest>() + self.key.len() + self.location.len() + self.method.len()
    }
}

enum LogFormat {
    /// With the columns of the last `#Fields` line: joined files can have different ones.
    CloudFront(CloudFrontColumns),
    Cloudflare,
    Access,
}

/// Reads the requests of a log in order of time.
pub(super) struct HttpLog {
    format: LogFormat,
    /// Whether the log names points of presence.
    pub(super) has_locations: bool,
    /// Whether the current line of the reader has yet to be parsed.
    is_line_pending: bool,
    window: BinaryHeap<Reverse<LoggedRequest>>,
    window_bytes: usize,
}

impl HttpLog {
    /// Recognizes a log by the current line, which is the first. `None` for any other file.
    ///
    /// # Errors
    /// It is a log of CloudFront without the necessary fields.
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

    /// The earliest remaining request, or an invalid line; `None` at the end.
    ///
    /// # Errors
    /// The rest of the file cannot be read.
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
    /// The request on a line; `None` for a line of a header.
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

/// The positions of the fields in a line of CloudFront, from 0.
struct CloudFrontColumns {
    date: usize,
    time: usize,
    path: usize,
    location: Option<usize>,
    method: Option<usize>,
    field_count: usize,
}

impl CloudFrontColumns {
    /// Finds the columns in what follows `#Fields:`.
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

        // By default, CloudFront does not cache by the query.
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
        // serde would also fill the fields from an array.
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

/// Parses a date, or an integer since 1970, as nanoseconds. The log does not name the unit of an
/// integer, but only one unit makes it a recent date.
fn parse_timestamp(value: &Value) -> Option<u64> {
    /// In March 1973. Any later time is a thousand times too early in the next finer unit.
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
