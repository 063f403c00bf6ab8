//! Tests each lesson's quoted numbers, prediction feedback, and task.

mod diagrams;
mod feedback;
mod results;
mod tasks;

use serde_json::Value;

use edgelag_api::{Options, Results};
use edgelag_teach::playground::{Lesson, lessons};

/// Looks up a lesson by its 1-based number.
fn lesson(number: usize) -> &'static Lesson {
    &lessons()[number - 1]
}

/// Runs a lesson's scenario with `KEY=VALUE` overrides.
fn run(lesson: &Lesson, settings: &[&str]) -> Results {
    let mut options = Options::new();
    for &setting in settings {
        options = options.set(setting);
    }
    edgelag_api::run(lesson.scenario, &options)
        .unwrap_or_else(|error| panic!("{}: {error}", lesson.name))
}

/// Sends a JSON request to the playground engine, as the web page would.
fn send_request(request: &Value) -> Value {
    let response =
        edgelag_teach::playground::handle_request(request.to_string().as_bytes(), &|| ());
    serde_json::from_slice(&response).expect("the answer is JSON")
}
