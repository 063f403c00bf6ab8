//! Runs a scenario for the page.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_api::Options;
use edgelag_report::{Excerpt, Verbosity, Visuals};

use super::builder;
use super::error::RequestError;
use super::scenario_text::ScenarioText;

/// What to run.
#[derive(Debug, Deserialize)]
pub(super) struct RunRequest {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    /// The number of trials; that of the scenario by default.
    trials: Option<u32>,
    /// What the page showed before the last change.
    baseline: Option<Visuals>,
    /// Whether to show the builder's fixed tiles, and its cities even if they're empty.
    #[serde(default)]
    is_editable: bool,
    /// The result files to return. Those that the run does not have are omitted.
    #[serde(default)]
    files: Vec<String>,
}

/// What the page shows of a run.
#[derive(Debug, Serialize)]
pub(super) struct RunResults {
    report: Excerpt,
    /// For the request after the next change.
    baseline: Visuals,
    files: BTreeMap<String, String>,
}

/// Runs a scenario as `edgelag run` does.
///
/// # Errors
/// The scenario is invalid, or a trial exceeds its limits.
pub(super) fn run(request: &RunRequest) -> Result<RunResults, RequestError> {
    let results = edgelag_api::run(&request.scenario.text, &request.options())?;

    let mut files = BTreeMap::new();
    for name in &request.files {
        if let Some(bytes) = results.file(name) {
            files.insert(name.clone(), String::from_utf8_lossy(bytes).into_owned());
        }
    }

    Ok(results.with_bundle(|bundle| {
        let decision = bundle.decision();
        let baseline = if request.is_editable {
            bundle.builder_visuals(&decision)
        } else {
            bundle.visuals(&decision)
        };

        let mut visuals = baseline.clone();
        if let Some(previous) = &request.baseline {
            visuals.mark_changes_since(previous);
        }
        if request.is_editable {
            visuals.add_to_map(&builder::cities());
        }

        let report = Excerpt::new(
            &bundle.summary(&decision, Verbosity::Normal),
            &visuals,
            bundle.warnings,
        );
        RunResults {
            report,
            baseline,
            files,
        }
    }))
}

impl RunRequest {
    fn options(&self) -> Options<'_> {
        let mut options = self.scenario.options();
        if let Some(trials) = self.trials {
            options = options.trials(trials);
        }
        options
    }
}
