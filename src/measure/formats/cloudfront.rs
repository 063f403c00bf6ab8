//! Standard logs of Amazon CloudFront, in the W3C format.

use csv::StringRecord;
use serde::Deserialize;

use edgelag_model::workload::{CLOUDFRONT_FIELDS, CLOUDFRONT_VERSION};

use crate::measured::{Measured, Operation, Purpose};
use crate::outcome::{CacheStatus, Outcome};
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{SECOND, amount, duration, timestamp};
use crate::text::table::Row;
use crate::text::{Skip, read_lines, sample_of_lines};

pub(super) const FORMAT: Format = Format {
    name: "CloudFront log",
    recognizes: |text| {
        sample_of_lines(text)
            .any(|line| line.starts_with(CLOUDFRONT_FIELDS) && line.contains("x-edge-location"))
    },
    read: |input| Ok(read(input)),
};

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Line<'l> {
    /// In UTC, like `time`.
    date: &'l str,
    time: &'l str,
    /// The code of an airport and a number: `SEA19-C1`.
    x_edge_location: &'l str,
    cs_method: &'l str,
    cs_uri_stem: Option<&'l str>,
    cs_uri_query: Option<&'l str>,
    sc_status: u16,
    sc_bytes: Option<&'l str>,
    x_edge_result_type: Option<&'l str>,
    /// Seconds until the last byte of the response has left the edge.
    time_taken: Option<&'l str>,
}

fn read(input: &Input) -> Reading {
    let mut requests = RequestLog::new(Recorder::Edge);
    let mut columns = StringRecord::new();
    let mut has_queries = false;

    let lines = read_lines(input.text, |line| {
        if let Some(names) = line.strip_prefix(CLOUDFRONT_FIELDS) {
            columns = names.split_whitespace().collect();
            return Ok(());
        }
        if line.starts_with(CLOUDFRONT_VERSION) {
            return Ok(());
        }

        // Values are percent-encoded, and never quoted.
        let fields: StringRecord = line.split('\t').collect();
        let line: Line = Row::new(&columns, &fields)?.parse()?;
        requests.add(line.request()?);
        has_queries |= given(line.cs_uri_query).is_some();
        Ok(())
    });

    let mut measured = Measured::default();
    if has_queries && input.purpose == Purpose::Calibration {
        measured.warn(
            "keys are paths without `cs-uri-query`, as CloudFront caches by default; if the query \
             selects the value, there are more keys",
        );
    }
    Reading::new(lines, measured).with_requests(requests)
}

impl<'l> Line<'l> {
    fn request(&self) -> Result<Request<&'l str>, Skip> {
        let at = timestamp(&format!("{} {}", self.date, self.time))?;
        let operation = Operation::named(self.cs_method);
        let airport = self.x_edge_location.get(..3);
        let time = given(self.time_taken).map(|seconds| duration(seconds, SECOND));

        Ok(Request {
            location_name: Some(
                airport.ok_or_else(|| Skip::invalid(self.x_edge_location, "an edge"))?,
            ),
            key: self.cs_uri_stem,
            bytes: given(self.sc_bytes).map(amount).transpose()?,
            time: time.transpose()?,
            cache: self.x_edge_result_type.and_then(CacheStatus::named),
            ..Request::new(at, operation, Outcome::from_status(self.sc_status))
        })
    }
}

/// A hyphen stands for no value.
fn given(field: Option<&str>) -> Option<&str> {
    field.filter(|&text| text != "-")
}
