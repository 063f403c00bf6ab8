//! The lessons: every number in their texts, their feedback, and their tasks.

mod feedback;
mod results;
mod tasks;

use serde_json::Value;

use edgelag_api::{Options, Results};
use edgelag_teach::playground::{Lesson, lessons};

/// The lesson with this number, from 1.
fn lesson(number: usize) -> &'static Lesson {
    &lessons()[number - 1]
}

/// Runs the scenario of a lesson with settings of the form `KEY=VALUE`.
fn run(lesson: &Lesson, settings: &[&str]) -> Results {
    let mut options = Options::new();
    for &setting in settings {
        options = options.set(setting);
    }
    edgelag_api::run(lesson.scenario, &options)
        .unwrap_or_else(|error| panic!("{}: {error}", lesson.name))
}

/// Sends a request as the page does.
fn send_request(request: &Value) -> Value {
    let response = edgelag_teach::playground::handle_request(request.to_string().as_bytes());
    serde_json::from_slice(&response).expect("the answer is JSON")
}
