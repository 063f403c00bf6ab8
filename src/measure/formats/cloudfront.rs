//! Parses Amazon CloudFront standard logs (W3C format).

use csv::StringRecord;
use serde::Deserialize;

use edgelag_model::workload::{CLOUDFRONT_FIELDS, CLOUDFRONT_VERSION};

use crate::measurements::{Measurements, Operation, ReadPurpose};
use crate::outcome::{CacheStatus, Outcome};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{SECOND, duration, parse_amount, timestamp};
use crate::text::table::Row;
use crate::text::{SkipReason, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "CloudFront log",
    recognizes: |text| {
        sample_lines(text)
            .any(|line| line.starts_with(CLOUDFRONT_FIELDS) && line.contains("x-edge-location"))
    },
    read: |input| Ok(read(input)),
};

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Line<'l> {
    /// Both `date` and `time` are in UTC.
    date: &'l str,
    time: &'l str,
    /// The edge ID, which starts with an airport code, as in `SEA19-C1`.
    x_edge_location: &'l str,
    cs_method: &'l str,
    cs_uri_stem: Option<&'l str>,
    cs_uri_query: Option<&'l str>,
    sc_status: u16,
    sc_bytes: Option<&'l str>,
    x_edge_result_type: Option<&'l str>,
    /// Time to last byte in seconds, measured at the edge.
    time_taken: Option<&'l str>,
}

fn read(input: &Input) -> ParsedFile {
    let mut requests = RequestLog::new(LogOrigin::Edge);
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

        // Splitting on tabs is safe because CloudFront percent-encodes values instead of quoting
        // them.
        let fields: StringRecord = line.split('\t').collect();
        let line: Line = Row::new(&columns, &fields)?.parse()?;
        requests.add(line.request()?);
        has_queries |= non_empty(line.cs_uri_query).is_some();
        Ok(())
    });

    let mut measurements = Measurements::default();
    if has_queries && input.purpose == ReadPurpose::Calibration {
        measurements.warn(
            "keys are paths without `cs-uri-query`, as CloudFront caches by default; if the query \
             selects the value, there are more keys",
        );
    }
    ParsedFile::new(lines, measurements).with_requests(requests)
}

impl<'l> Line<'l> {
    fn request(&self) -> Result<Request<&'l str>, SkipReason> {
        let at = timestamp(&format!("{} {}", self.date, self.time))?;
        let operation = Operation::from_name(self.cs_method);
        let airport = self.x_edge_location.get(..3);
        let time = non_empty(self.time_taken).map(|seconds| duration(seconds, SECOND));

        Ok(Request {
            location_name: Some(
                airport.ok_or_else(|| SkipReason::invalid(self.x_edge_location, "an edge"))?,
            ),
            key: self.cs_uri_stem,
            bytes: non_empty(self.sc_bytes).map(parse_amount).transpose()?,
            latency: time.transpose()?,
            cache: self.x_edge_result_type.and_then(CacheStatus::parse),
            ..Request::new(at, operation, Outcome::from_status(self.sc_status))
        })
    }
}

/// Maps `-`, CloudFront's placeholder for a missing value, to `None`.
fn non_empty(field: Option<&str>) -> Option<&str> {
    field.filter(|&text| text != "-")
}
