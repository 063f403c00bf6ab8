//! Parses `hey -o csv` output. See <https://github.com/rakyll/hey>.

use serde::Deserialize;

use crate::error::FormatError;
use crate::measurements::{Measurements, Operation};
use crate::outcome::Outcome;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{SECOND, duration};
use crate::text::table::Table;

pub(super) const FORMAT: Format = Format {
    name: "hey",
    recognizes: |text| Table::has_columns(text, &["response-time", "offset"]),
    read,
};

/// The CSV row for one request, with times in seconds.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Line<'l> {
    response_time: &'l str,
    /// Request start time, relative to the start of the run.
    offset: &'l str,
    status_code: Option<u16>,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let table = Table::new(input.text).ok_or(FormatError::Empty)?;
    let mut requests = RequestLog::new(LogOrigin::Client).without_traffic();

    let lines = table.read_rows(|row| {
        let line: Line = row.parse()?;
        let started_at = duration(line.offset, SECOND)? / SECOND;
        let outcome = line
            .status_code
            .map_or(Outcome::Succeeded, Outcome::from_status);

        requests.add(Request {
            latency: Some(duration(line.response_time, SECOND)?),
            ..Request::new(started_at, Operation::Any, outcome)
        });
        Ok(())
    });

    let mut measurements = Measurements::default();
    measurements.add_note(
        "a fixed number of workers sent the requests, so the rate does not reflect user demand",
    );
    Ok(ParsedFile::new(lines, measurements).with_requests(requests))
}
