//! Simulates reads for the "Catch the old value" game.

use serde::{Deserialize, Serialize};

use edgelag_sim::record_trial;

use crate::playground::error::RequestError;
use crate::playground::scenario_text::ScenarioText;

/// A request to replay a CSV `trace` of writes and reads, with a cache TTL of `ttl` seconds.
#[derive(Debug, Deserialize)]
pub(super) struct ReadsRequest {
    ttl: u8,
    trace: String,
}

/// Each read's `(returned version, latency in nanoseconds)`, ordered by start time.
#[derive(Debug, Serialize)]
pub(super) struct ReadsResponse {
    reads: Vec<(u32, u64)>,
}

/// Replays the request's trace in a single trial.
///
/// # Errors
/// Fails if the trace is invalid or exceeds a limit.
pub(super) fn simulate(request: ReadsRequest) -> Result<ReadsResponse, RequestError> {
    let ttl = format!("\"{}s\"", request.ttl);
    let scenario = ScenarioText {
        name: "readers".to_owned(),
        text: include_str!("readers.toml").replace("\"60s\"", &ttl),
        inputs: [("readers.csv".to_owned(), request.trace)].into(),
    };
    let case = &scenario.load()?.cases[0];
    let (_, history) = record_trial(case, 0)?;

    let mut reads = Vec::new();
    for record in &history.records {
        let is_from_trace = case.client_groups[record.client.client_group]
            .trace
            .is_some();
        if is_from_trace && !record.is_write() {
            let latency = record.ended_at().since(record.started_at);
            reads.push((record.version().number(), latency.as_nanos()));
        }
    }
    Ok(ReadsResponse { reads })
}
