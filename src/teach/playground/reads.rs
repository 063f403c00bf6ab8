//! The responses to the readers of "Catch the old value".

use serde::{Deserialize, Serialize};

use edgelag_sim::record_trial;

use crate::playground::error::RequestError;
use crate::playground::scenario_text::ScenarioText;

/// The time to live in seconds, and the CSV trace of the changes and the readers.
#[derive(Debug, Deserialize)]
pub(super) struct Readers {
    ttl: u8,
    trace: String,
}

/// The reads in the order of their start: the version that each one returned, and its latency in
/// nanoseconds.
#[derive(Debug, Serialize)]
pub(super) struct Reads {
    reads: Vec<(u32, u64)>,
}

/// Simulates one trial with these readers.
///
/// # Errors
/// The trace is invalid, or exceeds a limit.
pub(super) fn simulate(readers: Readers) -> Result<Reads, RequestError> {
    let ttl = format!("\"{}s\"", readers.ttl);
    let scenario = ScenarioText {
        name: "readers".to_owned(),
        text: include_str!("readers.toml").replace("\"60s\"", &ttl),
        inputs: [("readers.csv".to_owned(), readers.trace)].into(),
    };
    let case = &scenario.load()?.cases[0];
    let (_, history) = record_trial(case, 0)?;

    let mut reads = Vec::new();
    for record in &history.records {
        let is_of_trace = case.populations[record.client.population].trace.is_some();
        if is_of_trace && !record.writes() {
            let latency = record.ended().since(record.begun);
            reads.push((record.version().number(), latency.as_nanos()));
        }
    }
    Ok(Reads { reads })
}
