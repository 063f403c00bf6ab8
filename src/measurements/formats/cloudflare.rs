//! HTTP requests from Cloudflare's Logpush, one JSON object on each line:
//! <https://developers.cloudflare.com/logs/logpush/logpush-job/datasets/zone/http_requests/>.

use serde::Deserialize;

use crate::error::Defect;
use crate::measured::{Measured, Operation};
use crate::outcome::{CacheStatus, Outcome};
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{MILLISECOND, SECOND, timestamp, unix_seconds};
use crate::text::{Skip, json};

pub(super) const FORMAT: Format = Format {
    name: "Cloudflare log",
    recognizes: |text| json::has_key(text, "EdgeStartTimestamp"),
    read,
};

/// The user chooses the fields of a job, so nearly all are optional.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Line {
    edge_start_timestamp: Timestamp,
    edge_end_timestamp: Option<Timestamp>,
    /// The code of an airport.
    edge_colo_code: Option<String>,
    client_request_method: Option<String>,
    #[serde(rename = "ClientRequestURI")]
    client_request_uri: Option<String>,
    client_request_path: Option<String>,
    edge_response_status: Option<u16>,
    edge_response_body_bytes: Option<u32>,
    edge_response_bytes: Option<u32>,
    cache_cache_status: Option<String>,
    edge_time_to_first_byte_ms: Option<u32>,
    /// 0 for a hit.
    origin_response_duration_ms: Option<u32>,
}

/// A job writes seconds or nanoseconds since 1970, or dates.
#[derive(Deserialize)]
#[serde(untagged, expecting = "a number or a date")]
enum Timestamp {
    Number(u64),
    Text(String),
}

impl Timestamp {
    fn seconds(&self) -> Result<f64, Skip> {
        match self {
            Timestamp::Number(number) => unix_seconds(*number as f64),
            Timestamp::Text(text) => timestamp(text),
        }
    }
}

fn read(input: &Input) -> Result<Reading, Defect> {
    let mut requests = RequestLog::new(Recorder::Edge);
    let mut has_locations = false;
    let lines = json::read_values(input.text, |line: Line| {
        requests.add(line.request()?);
        has_locations |= line.edge_colo_code.is_some();
        Ok(())
    })?;

    let mut measured = Measured::default();
    if !has_locations {
        measured.warn("this log has no locations; add `EdgeColoCode` to its fields");
    }
    if !requests.has_times() {
        measured.note("this log has no times; add `EdgeTimeToFirstByteMs` to its fields");
    }
    Ok(Reading::new(lines, measured).with_requests(requests))
}

impl Line {
    fn request(&self) -> Result<Request<&str>, Skip> {
        let at = self.edge_start_timestamp.seconds()?;
        let method = self.client_request_method.as_deref();
        let operation = method.map_or(Operation::Any, Operation::named);
        let outcome = self
            .edge_response_status
            .map_or(Outcome::Answered, Outcome::of_status);

        let key = self.client_request_uri.as_deref();
        let bytes = self.edge_response_body_bytes.or(self.edge_response_bytes);
        let cache = self.cache_cache_status.as_deref();
        Ok(Request {
            place: self.edge_colo_code.as_deref(),
            key: key.or(self.client_request_path.as_deref()),
            bytes: bytes.map(f64::from),
            time: self.nanos_taken(at)?,
            cache: cache.and_then(CacheStatus::named),
            ..Request::new(at, operation, outcome)
        })
    }

    fn nanos_taken(&self, start: f64) -> Result<Option<f64>, Skip> {
        let millis = self.edge_time_to_first_byte_ms;
        if let Some(millis) = millis.or(self.origin_response_duration_ms) {
            return Ok(Some(f64::from(millis) * MILLISECOND));
        }
        let Some(end) = &self.edge_end_timestamp else {
            return Ok(None);
        };

        let end = end.seconds()?;
        if end < start {
            return Err(Skip::unreadable("the request ends before it starts"));
        }
        let is_in_whole_seconds = start.fract() == 0.0 && end.fract() == 0.0;
        if is_in_whole_seconds {
            return Ok(None);
        }
        Ok(Some((end - start) * SECOND))
    }
}
