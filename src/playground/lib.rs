//! Answers the requests of the playground, the page of `edgelag play`: JSON in, JSON out.
//!
//! The server of the page runs this, or the page itself as WebAssembly (`tools/wasm`). All texts
//! come from the page, which contains the files that its scenario names.

mod check;
mod controls;
mod draw;
mod edit;
mod explain;
mod lessons;
mod library;
mod named_controls;
mod reads;
mod run;

pub use lessons::{Lesson, Prediction, lessons};
pub use library::{Library, library};

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_core::base::{Bytes, SourceFile};

/// A request of the page.
#[derive(Debug, Deserialize)]
#[serde(tag = "request", rename_all = "kebab-case")]
enum Request {
    /// Checks a scenario; lists its errors, or its settings.
    Check(ScenarioText),
    /// Changes a setting in the text of a scenario.
    Set(edit::Change),
    /// Runs a scenario.
    Run(run::Order),
    /// Draws a chart.
    Draw(draw::Order),
    /// Records what happens to one key, for the moving world.
    Record(ScenarioText),
    /// Simulates the readers of "Catch the old value".
    Reads(reads::Readers),
    /// Explains a stale read of the moving world.
    Explain(explain::StaleRead),
}

/// A scenario as the page has it.
#[derive(Debug, Deserialize)]
struct ScenarioText {
    /// The name of its results.
    name: String,
    text: String,
    /// The files that the page contains, by the names that scenarios use for them.
    #[serde(default)]
    inputs: BTreeMap<String, String>,
}

impl ScenarioText {
    /// The name of the scenario's file.
    fn file(&self) -> String {
        format!("{}.toml", self.name)
    }

    /// Opens a file that the scenario names.
    fn open(&self, name: &str) -> Result<SourceFile, String> {
        let missing = "the page does not contain it; run the scenario with `edgelag run`";
        self.inputs
            .get(name)
            .map(|text| text.as_str().into())
            .ok_or_else(|| missing.to_owned())
    }
}

/// Answers a request. An answer is a JSON object; if the request fails, its only field is
/// `failure`. To stop it, the caller ends its process, or the worker of the page.
pub fn answer(request: &[u8]) -> Vec<u8> {
    let answer = match serde_json::from_slice(request) {
        Ok(Request::Check(scenario)) => to_json(&check::check(&scenario)),
        Ok(Request::Set(change)) => edit::set(&change).and_then(|text| to_json(&text)),
        Ok(Request::Run(order)) => run::run(&order).and_then(|results| to_json(&results)),
        Ok(Request::Draw(order)) => to_json(&draw::draw(&order)),
        Ok(Request::Record(scenario)) => {
            explain::record_world(&scenario).and_then(|it| to_json(&it))
        }
        Ok(Request::Reads(readers)) => reads::simulate(readers).and_then(|it| to_json(&it)),
        Ok(Request::Explain(read)) => explain::explain(&read).and_then(|it| to_json(&it)),
        Err(error) => Err(format!("invalid request: {error}")),
    };
    let failure = |message: String| {
        serde_json::json!({ "failure": message })
            .to_string()
            .into_bytes()
    };
    answer.unwrap_or_else(failure)
}

/// The `limits.memory` of the scenario that a request simulates; `None` for other requests, and for
/// invalid ones.
pub fn memory_limit(request: &[u8]) -> Option<Bytes> {
    let scenario = match serde_json::from_slice(request).ok()? {
        Request::Run(order) => order.scenario,
        Request::Record(scenario) => scenario,
        Request::Explain(read) => read.scenario,
        Request::Check(_) | Request::Set(_) | Request::Draw(_) | Request::Reads(_) => return None,
    };
    Some(check::load(&scenario).ok()?.max_memory)
}

fn to_json(answer: &impl Serialize) -> Result<Vec<u8>, String> {
    serde_json::to_vec(answer).map_err(|error| error.to_string())
}
