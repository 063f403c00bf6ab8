//! The answers to single reads, for the readers of "Catch the old value".

use serde::Serialize;

use super::{ScenarioText, check};
use edgelag_world::{Record, record_trial};

/// Each operation is recorded, and the trial cannot be stopped, so it must be small.
const MAX_OPERATIONS: f64 = 1e6;

/// The reads in the order of their start: the version that each one returned, and its latency in nanoseconds.
#[derive(Debug, Serialize)]
pub(super) struct Answer {
    reads: Vec<(u32, u64)>,
}

/// Runs the first trial of the first case, and returns the reads that its traces contain.
pub(super) fn replayed_reads(scenario: &ScenarioText) -> Result<Answer, String> {
    let scenario = check::load(scenario).map_err(|failure| failure.to_string())?;
    let case = scenario.cases.first().filter(|case| case.operations() <= MAX_OPERATIONS);
    let case = case.ok_or("the scenario has more than a million operations")?;
    let (_, history) = record_trial(case, 0).map_err(|error| error.to_string())?;
    let is_replayed = |read: &&Record| case.populations[read.client.population.index()].trace.is_some();
    let reads = history.records.iter().filter(|record| !record.writes()).filter(is_replayed);
    Ok(Answer {
        reads: reads.map(|read| (read.version.number(), read.ended.since(read.begun).as_nanos())).collect(),
    })
}
