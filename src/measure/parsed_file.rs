//! What the reader of a format receives, and what it returns.

use crate::aliases::FilePath;
use crate::error::FormatError;
use crate::measurements::{Measurements, ReadPurpose};
use crate::request_log::RequestLog;
use crate::text::LineCount;

/// A format of files with measurements.
pub(crate) struct Format {
    /// For messages: `access log`.
    pub(crate) name: &'static str,
    /// Whether a text has this format, even if some of its lines are damaged.
    pub(crate) recognizes: fn(&str) -> bool,
    pub(crate) read: fn(&Input) -> Result<ParsedFile, FormatError>,
}

/// A file to read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Input<'i> {
    pub(crate) text: &'i str,
    pub(crate) path: FilePath<'i>,
    pub(crate) purpose: ReadPurpose,
}

/// What a file contains, and what became of its lines.
#[derive(Debug)]
pub(crate) struct ParsedFile {
    pub(crate) lines: LineCount,
    pub(crate) measurements: Measurements,
    /// Single requests are evaluated later, because other files may continue the log.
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
