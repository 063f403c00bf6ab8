//! The answers to the readers of "Catch the old value".

use serde::{Deserialize, Serialize};

use super::{ScenarioText, check};
use edgelag_world::{Record, record_trial};

/// The time to live in seconds, and the CSV trace of the changes and the readers.
#[derive(Debug, Deserialize)]
pub(super) struct Readers {
    ttl: u8,
    trace: String,
}

/// The reads in the order of their start: the version that each one returned, and its latency in
/// nanoseconds.
#[derive(Debug, Serialize)]
pub(super) struct Answer {
    reads: Vec<(u32, u64)>,
}

pub(super) fn simulate(Readers { ttl, trace }: Readers) -> Result<Answer, String> {
    let text = include_str!("readers.toml").replace("\"60s\"", &format!("\"{ttl}s\""));
    let inputs = [("readers.csv".to_owned(), trace)].into();
    let scenario = check::load(&ScenarioText {
        name: "readers".to_owned(),
        text,
        inputs,
    });
    let case = &scenario.map_err(|failure| failure.to_string())?.cases[0];
    let (_, history) = record_trial(case, 0).map_err(|error| error.to_string())?;
    let is_reader = |read: &&Record| case.populations[read.client.population].trace.is_some();
    let reads = history
        .records
        .iter()
        .filter(|record| !record.writes())
        .filter(is_reader);
    let answer = |read: &Record| {
        (
            read.version.number(),
            read.ended.since(read.begun).as_nanos(),
        )
    };
    Ok(Answer {
        reads: reads.map(answer).collect(),
    })
}
