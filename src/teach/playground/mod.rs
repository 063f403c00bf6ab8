//! The JSON request/response API behind the `edgelag play` pages.
//!
//! The same code runs on the server or in the browser as WebAssembly (`tools/wasm`). It needs no
//! file system, because the page sends each scenario along with the files it references.

mod builder;
mod check;
mod error;
mod explain;
mod fixes;
mod lessons;
mod library;
mod progress;
mod reads;
mod run;
mod scenario_text;

use std::fmt::Display;

use serde::{Deserialize, Serialize};

use edgelag_base::Bytes;

use error::RequestError;
pub use lessons::{
    Choice, Control, Lesson, LessonResult, LessonUnit, Mistake, Prediction, QuizOption,
    ResultTransform, lessons, theory_rows,
};
pub use library::{Library, library};
use progress::Progress;
pub(crate) use scenario_text::ScenarioText;

/// A request from the browser, tagged by its `request` field.
#[derive(Debug, Deserialize)]
#[serde(tag = "request", rename_all = "kebab-case")]
enum Request {
    /// Validates a scenario and returns either its errors or its builder controls.
    Check(ScenarioText),
    /// Edits a scenario's TOML to reflect a change to a builder control.
    Change(builder::Change),
    /// Searches for the TTL or machine count that meets the builder's SLO.
    Solve(builder::SolveRequest),
    /// Runs a scenario.
    Run(run::RunRequest),
    /// Tests the fixes that `edgelag why` suggests.
    Fixes(ScenarioText),
    /// Records one key's events for the animated replay.
    Record(ScenarioText),
    /// Simulates reads for the "Catch the old value" game.
    Reads(reads::ReadsRequest),
    /// Explains a stale read selected in the replay.
    Explain(explain::ExplainRequest),
    /// Grades a student's prediction.
    Predict(lessons::Guess),
    /// Runs a lesson with the student's settings.
    Try(lessons::Attempt),
}

/// Handles a JSON request and returns the JSON response. Errors are reported in a `failure` field.
///
/// A run or a search calls `on_percent` once for each percent of its progress, from any thread, and
/// may finish early. To cancel a request, terminate the process or web worker that runs it.
pub fn handle_request(request: &[u8], on_percent: &(dyn Fn() + Sync)) -> Vec<u8> {
    dispatch(request, &Progress::new(on_percent)).unwrap_or_else(|error| error_response(&error))
}

fn dispatch(request: &[u8], progress: &Progress) -> Result<Vec<u8>, RequestError> {
    let response = match serde_json::from_slice(request)? {
        Request::Check(scenario) => to_json(&check::check(&scenario)),
        Request::Change(change) => to_json(&builder::apply_change(&change)?),
        Request::Solve(request) => to_json(&builder::solve(&request, progress)?),
        Request::Run(request) => to_json(&run::run(&request, progress)?),
        Request::Fixes(scenario) => to_json(&fixes::test_fixes(&scenario, progress)?),
        Request::Record(scenario) => to_json(&explain::record_replay(&scenario)?),
        Request::Reads(request) => to_json(&reads::simulate(request)?),
        Request::Explain(read) => to_json(&explain::explain(&read)?),
        Request::Predict(guess) => to_json(&lessons::feedback(&guess)?),
        Request::Try(attempt) => to_json(&lessons::run_attempt(&attempt)?),
    };
    Ok(response)
}

/// Serializes `reason` as `{"failure": "..."}`.
pub(crate) fn error_response(reason: &impl Display) -> Vec<u8> {
    #[derive(Serialize)]
    struct Failure {
        failure: String,
    }

    to_json(&Failure {
        failure: reason.to_string(),
    })
}

/// Returns `limits.memory` from the request's scenario, or `None` if the request is invalid or
/// doesn't supply a scenario to simulate.
pub fn memory_limit(request: &[u8]) -> Option<Bytes> {
    let scenario = match serde_json::from_slice(request).ok()? {
        Request::Solve(request) => request.scenario,
        Request::Run(request) => request.scenario,
        Request::Fixes(scenario) | Request::Record(scenario) => scenario,
        Request::Explain(read) => read.scenario,
        Request::Check(_)
        | Request::Change(_)
        | Request::Reads(_)
        | Request::Predict(_)
        | Request::Try(_) => return None,
    };
    Some(scenario.load().ok()?.max_memory)
}

fn to_json(response: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(response).expect("all response keys are strings")
}
