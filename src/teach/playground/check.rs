//! Checks a scenario while it is edited.

use serde::Serialize;

use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{Diagnostic, SourceMap};

use crate::playground::builder::{Control, controls};
use crate::playground::scenario_text::ScenarioText;

/// What is known of a scenario before it runs.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum CheckResult {
    Valid(Overview),
    Invalid { errors: Vec<EditorDiagnostic> },
}

/// A valid scenario.
#[derive(Debug, Serialize)]
pub(crate) struct Overview {
    title: String,
    /// The expected number of simulated operations in one trial of all cases.
    operations: f64,
    controls: Vec<Control>,
}

/// An error with its span.
#[derive(Debug, Serialize)]
pub(crate) struct EditorDiagnostic {
    message: String,
    /// A short label for the span; may be empty.
    label: String,
    help: Vec<String>,
    /// Start and end in the text of the page, in the UTF-16 units of JavaScript; `None` if the
    /// error is in another text.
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
            operations: cases.iter().map(Case::simulated_operations).sum(),
            controls: controls(scenario, text),
        }
    }
}

impl EditorDiagnostic {
    /// `file` is the name that `sources` have for the text of the page.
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
