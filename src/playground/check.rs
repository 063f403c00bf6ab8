//! Checks a scenario while it is edited.

use serde::Serialize;

use super::controls::Control;
use super::named_controls::all_controls;
use super::scenario_text::ScenarioText;
use edgelag_core::case::Case;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{Diagnostic, LoadError, SourceMap};

/// What is known of a scenario before it runs.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(super) enum Checked {
    Valid(Box<Overview>),
    Invalid { errors: Vec<TextError> },
}

/// A valid scenario.
#[derive(Debug, Serialize)]
pub(super) struct Overview {
    title: String,
    question: String,
    /// The requested trials of each case.
    trials: u32,
    /// Expected number of simulated operations of one trial of each case.
    operations: f64,
    controls: Vec<Control>,
}

/// An error with its place.
#[derive(Debug, Serialize)]
pub(super) struct TextError {
    message: String,
    /// A short text for the place; may be empty.
    label: String,
    help: Vec<String>,
    /// Start and end in the text of the page; `None` if the error is in another text.
    place: Option<(usize, usize)>,
}

pub(super) fn check(scenario: &ScenarioText) -> Checked {
    match scenario.load() {
        Ok(loaded) => Checked::Valid(Box::new(overview(&loaded, &scenario.text))),
        Err(LoadError {
            sources,
            diagnostics,
        }) => {
            let errors = diagnostics
                .iter()
                .map(|error| TextError::new(error, &sources, &scenario.file_name()));
            Checked::Invalid {
                errors: errors.collect(),
            }
        }
    }
}

fn overview(scenario: &Scenario, text: &str) -> Overview {
    let trials = scenario
        .cases
        .iter()
        .map(|case| case.trials)
        .max()
        .unwrap_or(0);
    Overview {
        title: scenario.title.clone(),
        question: scenario.question.clone(),
        trials,
        operations: scenario.cases.iter().map(Case::simulated_operations).sum(),
        controls: all_controls(scenario, text),
    }
}

impl TextError {
    fn new(error: &Diagnostic, sources: &SourceMap, file: &str) -> TextError {
        let place = &error.primary.place;
        let located = sources.locate(place).filter(|located| located.name == file);
        // The page counts in UTF-16.
        let position = |text: &str| text.encode_utf16().count();
        TextError {
            message: error.message.clone(),
            label: error.primary.text.clone().unwrap_or_default(),
            help: error.help.clone(),
            place: located.map(|located| {
                (
                    position(&located.text[..located.range.start]),
                    position(&located.text[..located.range.end]),
                )
            }),
        }
    }
}
