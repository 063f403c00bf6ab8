//! Parses k6 metric samples in CSV or JSON. See
//! <https://grafana.com/docs/k6/latest/results-output/real-time/>.

use serde::Deserialize;

use crate::error::FormatError;
use crate::measurements::{Measurements, Operation};
use crate::outcome::Outcome;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{MILLISECOND, is_amount, timestamp};
use crate::text::table::Table;
use crate::text::{SkipReason, json};

pub(super) const FORMAT: Format = Format {
    name: "k6",
    recognizes: |text| is_json(text) || Table::has_columns(text, &["metric_name", "metric_value"]),
    read,
};

fn is_json(text: &str) -> bool {
    ["metric", "type", "data"]
        .iter()
        .all(|key| json::has_key(text, key))
}

/// One metric sample, deserialized from a CSV row or borrowed from a JSON point.
#[derive(Deserialize)]
struct Sample<'s> {
    metric_name: &'s str,
    timestamp: &'s str,
    /// The sampled value, in milliseconds for timing metrics.
    metric_value: f64,
    /// Whether k6 considered the response a success. Added in k6 0.31.
    expected_response: Option<&'s str>,
    /// HTTP status code, or 0 if no response arrived.
    status: Option<&'s str>,
    method: Option<&'s str>,
    url: Option<&'s str>,
}

/// One line of k6's JSON output.
#[derive(Deserialize)]
#[serde(tag = "type")]
enum Line {
    /// A metric declaration, which carries no sample.
    Metric,
    Point {
        metric: String,
        data: Point,
    },
}

#[derive(Deserialize)]
struct Point {
    time: String,
    value: f64,
    tags: Option<Tags>,
}

#[derive(Default, Deserialize)]
struct Tags {
    expected_response: Option<String>,
    status: Option<String>,
    method: Option<String>,
    url: Option<String>,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut test = LoadTest {
        requests: RequestLog::new(LogOrigin::Client),
        min_connect_time: None,
    };
    let lines = match Table::new(input.text) {
        Some(table) if !is_json(input.text) => table.read_rows(|row| test.add(&row.parse()?)),
        _ => json::read_values(input.text, |line| test.add_line(line))?,
    };

    let mut measurements = Measurements {
        network_time: test.min_connect_time,
        ..Measurements::default()
    };
    measurements
        .add_note("with a fixed number of virtual users, the rate does not reflect user demand");
    Ok(ParsedFile::new(lines, measurements).with_requests(test.requests))
}

struct LoadTest {
    requests: RequestLog,
    /// Fastest TCP handshake in nanoseconds. A handshake takes one round trip, so this estimates
    /// the network RTT.
    min_connect_time: Option<f64>,
}

impl LoadTest {
    fn add_line(&mut self, line: Line) -> Result<(), SkipReason> {
        let Line::Point { metric, data } = line else {
            return Err(SkipReason::Unneeded("metric declarations"));
        };

        let tags = data.tags.unwrap_or_default();
        self.add(&Sample {
            metric_name: &metric,
            timestamp: &data.time,
            metric_value: data.value,
            expected_response: tags.expected_response.as_deref(),
            status: tags.status.as_deref(),
            method: tags.method.as_deref(),
            url: tags.url.as_deref(),
        })
    }

    fn add(&mut self, sample: &Sample) -> Result<(), SkipReason> {
        match sample.metric_name {
            "http_req_duration" => {
                let operation = sample.method.map_or(Operation::Any, Operation::from_name);
                self.requests.add(Request {
                    key: sample.url,
                    latency: Some(sample.nanos()?),
                    ..Request::new(timestamp(sample.timestamp)?, operation, sample.outcome()?)
                });
            }
            "http_req_connecting" => {
                // Ignore reused connections, which report a connect time of zero.
                let nanos = sample.nanos()?;
                if nanos > 0.0 && self.min_connect_time.is_none_or(|min| nanos < min) {
                    self.min_connect_time = Some(nanos);
                }
            }
            _ => return Err(SkipReason::Unneeded("other metrics")),
        }
        Ok(())
    }
}

impl Sample<'_> {
    fn nanos(&self) -> Result<f64, SkipReason> {
        let nanos = self.metric_value * MILLISECOND;
        if !is_amount(nanos) {
            return Err(SkipReason::invalid(
                &self.metric_value.to_string(),
                "a time",
            ));
        }
        Ok(nanos)
    }

    fn outcome(&self) -> Result<Outcome, SkipReason> {
        let status_outcome = match self.status {
            None => Outcome::Succeeded,
            Some(text) => Outcome::from_status(
                text.parse()
                    .map_err(|_| SkipReason::invalid(text, "a status"))?,
            ),
        };

        match self.expected_response {
            None => Ok(status_outcome),
            Some("true") => Ok(Outcome::Succeeded),
            Some("false") if status_outcome == Outcome::ClientError => Ok(status_outcome),
            Some("false") => Ok(Outcome::Failed),
            Some(other) => Err(SkipReason::invalid(other, "true or false")),
        }
    }
}
