//! Answers the requests of the playground, the page of `edgelag play`: JSON in, JSON out.
//!
//! The server of the page runs this, or the page itself as WebAssembly (`tools/wasm`). All texts
//! come from the page, which contains the files that its scenario names.

mod builder;
mod check;
mod error;
mod explain;
mod lessons;
mod library;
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
pub(crate) use scenario_text::ScenarioText;

/// A request of the page.
#[derive(Debug, Deserialize)]
#[serde(tag = "request", rename_all = "kebab-case")]
enum Request {
    /// Checks a scenario; lists its errors, or its controls.
    Check(ScenarioText),
    /// Applies a choice of the builder to the text of a scenario.
    Change(builder::Change),
    /// Searches for the TTL or machine count that meets the builder's SLO.
    Solve(builder::SolveRequest),
    /// Runs a scenario.
    Run(run::RunRequest),
    /// Records what happens to one key, for the moving world.
    Record(ScenarioText),
    /// Simulates the readers of "Catch the old value".
    Reads(reads::ReadsRequest),
    /// Explains a stale read of the moving world.
    Explain(explain::ExplainRequest),
    /// Grades a student's prediction.
    Predict(lessons::Guess),
    /// Runs a lesson with the settings that a student has chosen.
    Try(lessons::Attempt),
}

/// Answers a request with a JSON object, which is a `failure` if the request fails. To stop it,
/// the caller ends its process, or the worker of the page.
pub fn handle_request(request: &[u8]) -> Vec<u8> {
    dispatch(request).unwrap_or_else(|error| error_response(&error))
}

fn dispatch(request: &[u8]) -> Result<Vec<u8>, RequestError> {
    let response = match serde_json::from_slice(request)? {
        Request::Check(scenario) => to_json(&check::check(&scenario)),
        Request::Change(change) => to_json(&builder::apply_change(&change)?),
        Request::Solve(request) => to_json(&builder::solve(&request)?),
        Request::Run(request) => to_json(&run::run(&request)?),
        Request::Record(scenario) => to_json(&explain::record_replay(&scenario)?),
        Request::Reads(request) => to_json(&reads::simulate(request)?),
        Request::Explain(read) => to_json(&explain::explain(&read)?),
        Request::Predict(guess) => to_json(&lessons::feedback(&guess)?),
        Request::Try(attempt) => to_json(&lessons::run_attempt(&attempt)?),
    };
    Ok(response)
}

/// The response to a request that has failed: a JSON object whose only field is `failure`.
pub(crate) fn error_response(reason: &impl Display) -> Vec<u8> {
    #[derive(Serialize)]
    struct Failure {
        failure: String,
    }

    to_json(&Failure {
        failure: reason.to_string(),
    })
}

/// The `limits.memory` of the scenario that a request simulates; `None` for other requests, and for
/// invalid ones.
pub fn memory_limit(request: &[u8]) -> Option<Bytes> {
    let scenario = match serde_json::from_slice(request).ok()? {
        Request::Solve(request) => request.scenario,
        Request::Run(request) => request.scenario,
        Request::Record(scenario) => scenario,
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
