//! The interface shared by all measurement file parsers.

use crate::aliases::FilePath;
use crate::error::FormatError;
use crate::measurements::{Measurements, ReadPurpose};
use crate::request_log::RequestLog;
use crate::text::LineCount;

/// A supported file format and its parser.
pub(crate) struct Format {
    /// The name shown in messages, such as `access log`.
    pub(crate) name: &'static str,
    /// Returns `true` if the text is in this format. Tolerates some malformed lines.
    pub(crate) recognizes: fn(&str) -> bool,
    pub(crate) read: fn(&Input) -> Result<ParsedFile, FormatError>,
}

/// The file passed to a parser.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Input<'i> {
    pub(crate) text: &'i str,
    pub(crate) path: FilePath<'i>,
    pub(crate) purpose: ReadPurpose,
}

/// A parser's output: the extracted measurements, plus line counts for diagnostics.
#[derive(Debug)]
pub(crate) struct ParsedFile {
    pub(crate) lines: LineCount,
    pub(crate) measurements: Measurements,
    /// Individual requests. Aggregation is deferred because a log can span several files.
    pub(crate) requests: Option<RequestLog>,
}

impl ParsedFile {
    pub(crate) fn new(lines: LineCount, measurements: Measurements) -> ParsedFile {
        ParsedFile {
            lines,
            measurements,
            requests: None,
        }
    }

    pub(crate) fn with_requests(mut self, requests: RequestLog) -> ParsedFile {
        self.requests = Some(requests);
        self
    }
}
