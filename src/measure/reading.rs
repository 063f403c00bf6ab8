//! What the reader of a format receives, and what it returns.

use crate::aliases::FilePath;
use crate::error::Defect;
use crate::measured::{Measured, Purpose};
use crate::request_log::RequestLog;
use crate::text::LineCount;

/// A format of files with measurements.
pub(crate) struct Format {
    /// For messages: `access log`.
    pub(crate) name: &'static str,
    /// Whether a text has this format, even if some of its lines are damaged.
    pub(crate) recognizes: fn(&str) -> bool,
    pub(crate) read: fn(&Input) -> Result<Reading, Defect>,
}

/// A file to read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Input<'i> {
    pub(crate) text: &'i str,
    pub(crate) path: FilePath<'i>,
    pub(crate) purpose: Purpose,
}

/// What a file contains, and what became of its lines.
#[derive(Debug)]
pub(crate) struct Reading {
    pub(crate) lines: LineCount,
    pub(crate) measured: Measured,
    /// Single requests are evaluated later, because other files may continue the log.
    pub(crate) requests: Option<RequestLog>,
}

impl Reading {
    pub(crate) fn new(lines: LineCount, measured: Measured) -> Reading {
        Reading {
            lines,
            measured,
            requests: None,
        }
    }

    pub(crate) fn with_requests(mut self, requests: RequestLog) -> Reading {
        self.requests = Some(requests);
        self
    }
}
