//! Samples of k6, as CSV or JSON: <https://grafana.com/docs/k6/latest/results-output/real-time/>.

use serde::Deserialize;

use crate::error::Defect;
use crate::measured::{Measured, Operation};
use crate::outcome::Outcome;
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{MILLISECOND, is_amount, timestamp};
use crate::text::table::Table;
use crate::text::{Skip, json};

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

/// A row of the CSV.
#[derive(Deserialize)]
struct Sample<'s> {
    metric_name: &'s str,
    timestamp: &'s str,
    /// Times are in milliseconds.
    metric_value: f64,
    /// Versions before 0.31 do not have it.
    expected_response: Option<&'s str>,
    /// 0 without a response.
    status: Option<&'s str>,
    method: Option<&'s str>,
    url: Option<&'s str>,
}

/// A line of the JSON.
#[derive(Deserialize)]
#[serde(tag = "type")]
enum Line {
    /// Declares a metric.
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

fn read(input: &Input) -> Result<Reading, Defect> {
    let mut test = LoadTest {
        requests: RequestLog::new(Recorder::Client),
        fastest_connection: None,
    };
    let lines = match Table::new(input.text) {
        Some(table) if !is_json(input.text) => table.read_rows(|row| test.add(&row.parse()?)),
        _ => json::read_values(input.text, |line| test.add_line(line))?,
    };

    let mut measured = Measured {
        network_time: test.fastest_connection,
        ..Measured::default()
    };
    measured.note("with a fixed number of virtual users, the rate does not reflect user demand");
    Ok(Reading::new(lines, measured).with_requests(test.requests))
}

struct LoadTest {
    requests: RequestLog,
    /// In nanoseconds. Opening a connection takes one round trip.
    fastest_connection: Option<f64>,
}

impl LoadTest {
    fn add_line(&mut self, line: Line) -> Result<(), Skip> {
        let Line::Point { metric, data } = line else {
            return Err(Skip::Unneeded("metric declarations"));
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

    fn add(&mut self, sample: &Sample) -> Result<(), Skip> {
        match sample.metric_name {
            "http_req_duration" => {
                let operation = sample.method.map_or(Operation::Any, Operation::named);
                self.requests.add(Request {
                    key: sample.url,
                    time: Some(sample.nanos()?),
                    ..Request::new(timestamp(sample.timestamp)?, operation, sample.outcome()?)
                });
            }
            "http_req_connecting" => {
                // A connection that is used again takes no time.
                let nanos = sample.nanos()?;
                if nanos > 0.0 && self.fastest_connection.is_none_or(|least| nanos < least) {
                    self.fastest_connection = Some(nanos);
                }
            }
            _ => return Err(Skip::Unneeded("other metrics")),
        }
        Ok(())
    }
}

impl Sample<'_> {
    fn nanos(&self) -> Result<f64, Skip> {
        let nanos = self.metric_value * MILLISECOND;
        if !is_amount(nanos) {
            return Err(Skip::invalid(&self.metric_value.to_string(), "a time"));
        }
        Ok(nanos)
    }

    fn outcome(&self) -> Result<Outcome, Skip> {
        let by_status = match self.status {
            None => Outcome::Answered,
            Some(text) => {
                Outcome::from_status(text.parse().map_err(|_| Skip::invalid(text, "a status"))?)
            }
        };

        match self.expected_response {
            None => Ok(by_status),
            Some("true") => Ok(Outcome::Answered),
            Some("false") if by_status == Outcome::ClientError => Ok(by_status),
            Some("false") => Ok(Outcome::Failed),
            Some(other) => Err(Skip::invalid(other, "true or false")),
        }
    }
}
