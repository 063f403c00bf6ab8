//! `hey -o csv`: <https://github.com/rakyll/hey>.

use serde::Deserialize;

use crate::error::Defect;
use crate::measured::{Measured, Operation};
use crate::outcome::Outcome;
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{SECOND, duration};
use crate::text::table::Table;

pub(super) const FORMAT: Format = Format {
    name: "hey",
    recognizes: |text| Table::has_columns(text, &["response-time", "offset"]),
    read,
};

/// Times are in seconds.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Line<'l> {
    response_time: &'l str,
    /// When the request began.
    offset: &'l str,
    status_code: Option<u16>,
}

fn read(input: &Input) -> Result<Reading, Defect> {
    let table = Table::new(input.text).ok_or(Defect::Empty)?;
    let mut requests = RequestLog::new(Recorder::Client).without_traffic();

    let lines = table.read_rows(|row| {
        let line: Line = row.parse()?;
        let at = duration(line.offset, SECOND)? / SECOND;
        let outcome = line
            .status_code
            .map_or(Outcome::Answered, Outcome::from_status);

        requests.add(Request {
            time: Some(duration(line.response_time, SECOND)?),
            ..Request::new(at, Operation::Any, outcome)
        });
        Ok(())
    });

    let mut measured = Measured::default();
    measured.note(
        "a fixed number of workers sent the requests, so the rate does not reflect user demand",
    );
    Ok(Reading::new(lines, measured).with_requests(requests))
}
