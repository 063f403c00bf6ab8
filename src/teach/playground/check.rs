//! Validates a scenario as the user types.

use serde::Serialize;

use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{Diagnostic, Document, SourceMap};

use crate::playground::builder::{Control, controls, has_one_configuration};
use crate::playground::scenario_text::ScenarioText;

/// The result of validating a scenario without running it.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum CheckResult {
    Valid(Overview),
    Invalid { errors: Vec<EditorDiagnostic> },
}

/// A summary of a valid scenario.
#[derive(Debug, Serialize)]
pub(crate) struct Overview {
    title: String,
    /// The question that the scenario's header comment asks.
    question: Option<String>,
    /// Expected simulated operations per trial, summed over all cases.
    operations: f64,
    controls: Vec<Control>,
    /// Whether the `fixes` request supports the scenario.
    can_fix: bool,
}

/// A diagnostic to display in the editor.
#[derive(Debug, Serialize)]
pub(crate) struct EditorDiagnostic {
    message: String,
    /// A short label for the span; may be empty.
    label: String,
    help: Vec<String>,
    /// Start and end offsets into the editor's text, in UTF-16 code units to match JavaScript
    /// strings. `None` if the error doesn't point into that text.
    span: Option<[usize; 2]>,
}

pub(crate) fn check(scenario: &ScenarioText) -> CheckResult {
    let failure = match scenario.load() {
        Ok(loaded) => return CheckResult::Valid(Overview::new(&loaded, &scenario.text)),
        Err(failure) => failure,
    };

    let file = scenario.file_name();
    let mut errors = Vec::new();
    for diagnostic in &failure.diagnostics {
        errors.push(EditorDiagnostic::new(diagnostic, &failure.sources, &file));
    }
    CheckResult::Invalid { errors }
}

impl Overview {
    fn new(scenario: &Scenario, text: &str) -> Overview {
        let cases = &scenario.cases;
        Overview {
            title: scenario.title.clone(),
            question: Document::parse("", text)
                .ok()
                .and_then(|document| document.question()),
            operations: cases.iter().map(Case::simulated_operations).sum(),
            controls: controls(scenario, text),
            can_fix: has_one_configuration(scenario),
        }
    }
}

impl EditorDiagnostic {
    /// Converts a loader diagnostic. `file` is the name of the editor's text in `sources`.
    fn new(error: &Diagnostic, sources: &SourceMap, file: &str) -> EditorDiagnostic {
        let span = match sources.locate(&error.primary.span) {
            Some(source) if source.name == file => {
                let offsets = [source.range.start, source.range.end];
                Some(offsets.map(|offset| source.text[..offset].encode_utf16().count()))
            }
            _ => None,
        };

        EditorDiagnostic {
            message: error.message.clone(),
            label: error.primary.text.clone().unwrap_or_default(),
            help: error.help.clone(),
            span,
        }
    }
}
