//! Parses Cloudflare Logpush HTTP request logs (newline-delimited JSON).

use serde_json::Value;

use edgelag_model::workload::CloudflareLine;

use crate::error::FormatError;
use crate::measurements::{Measurements, Operation};
use crate::outcome::{CacheStatus, Outcome};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{MILLISECOND, SECOND, timestamp, unix_seconds};
use crate::text::{SkipReason, json};

pub(super) const FORMAT: Format = Format {
    name: "Cloudflare log",
    recognizes: |text| json::has_key(text, "EdgeStartTimestamp"),
    read,
};

type Line = CloudflareLine<u32>;

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut requests = RequestLog::new(LogOrigin::Edge);
    let mut has_locations = false;
    let lines = json::read_values(input.text, |line: Line| {
        let key = line.cache_key();
        requests.add(request(&line, key.as_deref())?);
        has_locations |= line.edge_colo_code.is_some();
        Ok(())
    })?;

    let mut measurements = Measurements::default();
    if !has_locations {
        measurements.warn("this log has no locations; add `EdgeColoCode` to its fields");
    }
    if !requests.has_latencies() {
        measurements.add_note("this log has no times; add `EdgeTimeToFirstByteMs` to its fields");
    }
    Ok(ParsedFile::new(lines, measurements).with_requests(requests))
}

fn request<'a>(line: &'a Line, key: Option<&'a str>) -> Result<Request<&'a str>, SkipReason> {
    let started_at = seconds(&line.edge_start_timestamp)?;
    let method = line.client_request_method.as_deref();
    let operation = method.map_or(Operation::Any, Operation::from_name);
    let outcome = match line.edge_response_status {
        Some(status) => parse_outcome(status)?,
        None => Outcome::Succeeded,
    };

    let bytes = line.edge_response_body_bytes.or(line.edge_response_bytes);
    let cache = line.cache_cache_status.as_deref();
    Ok(Request {
        location_name: line.edge_colo_code.as_deref(),
        key,
        bytes: bytes.map(f64::from),
        latency: latency_nanos(line, started_at)?,
        cache: cache.and_then(CacheStatus::parse),
        ..Request::new(started_at, operation, outcome)
    })
}

fn parse_outcome(status: u32) -> Result<Outcome, SkipReason> {
    match u16::try_from(status) {
        Ok(status) => Ok(Outcome::from_status(status)),
        Err(_) => Err(SkipReason::invalid(&status.to_string(), "a status")),
    }
}

fn latency_nanos(line: &Line, start: f64) -> Result<Option<f64>, SkipReason> {
    let millis = line.edge_time_to_first_byte_ms;
    if let Some(millis) = millis.or(line.origin_response_duration_ms) {
        return Ok(Some(f64::from(millis) * MILLISECOND));
    }
    let Some(end) = &line.edge_end_timestamp else {
        return Ok(None);
    };

    let end = seconds(end)?;
    if end < start {
        return Err(SkipReason::unreadable("the request ends before it starts"));
    }
    let is_in_whole_seconds = start.fract() == 0.0 && end.fract() == 0.0;
    if is_in_whole_seconds {
        return Ok(None);
    }
    Ok(Some((end - start) * SECOND))
}

/// Parses a timestamp into Unix seconds. Logpush jobs can emit Unix seconds, Unix nanoseconds, or
/// date strings.
fn seconds(time: &Value) -> Result<f64, SkipReason> {
    if let Some(text) = time.as_str() {
        return timestamp(text);
    }
    match time.as_u64() {
        Some(number) => unix_seconds(number as f64),
        None => Err(SkipReason::invalid(&time.to_string(), "a date")),
    }
}
