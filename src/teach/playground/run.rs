//! Runs a scenario and renders its results for the playground.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_api::Options;
use edgelag_report::{Excerpt, Verbosity, Visuals};

use super::builder;
use super::error::RequestError;
use super::progress::Progress;
use super::scenario_text::ScenarioText;

#[derive(Debug, Deserialize)]
pub(super) struct RunRequest {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    /// Overrides the scenario's trial count.
    trials: Option<u32>,
    /// The previous run's visuals, used to highlight what the latest edit changed.
    baseline: Option<Visuals>,
    /// Whether to use the builder's layout: a fixed set of tiles, and a map that includes unused
    /// cities.
    #[serde(default)]
    is_editable: bool,
    /// Names of the output files to return. Files that the run doesn't produce are skipped.
    #[serde(default)]
    files: Vec<String>,
}

/// A run's rendered report and requested output files.
#[derive(Debug, Serialize)]
pub(super) struct RunResults {
    report: Excerpt,
    /// This run's visuals, which the page sends back as the `baseline` after the next edit.
    baseline: Visuals,
    files: BTreeMap<String, String>,
}

/// Runs a scenario the same way as `edgelag run`.
///
/// # Errors
/// Fails if the scenario is invalid or a trial exceeds its limits.
pub(super) fn run(request: &RunRequest, progress: &Progress) -> Result<RunResults, RequestError> {
    let results = edgelag_api::run(&request.scenario.text, &request.options(progress))?;

    let mut files = BTreeMap::new();
    for name in &request.files {
        if let Some(bytes) = results.file(name) {
            files.insert(name.clone(), String::from_utf8_lossy(bytes).into_owned());
        }
    }

    Ok(results.with_bundle(|bundle| {
        let decision = bundle.decision();
        let baseline = bundle.interactive_visuals(&decision);

        let mut visuals = baseline.clone();
        if let Some(previous) = &request.baseline {
            visuals.mark_changes_since(previous);
        }
        let mut summary = bundle.summary(&decision, Verbosity::Normal);
        if request.is_editable {
            visuals.add_to_map(&builder::cities());
            for line in &mut summary.lines {
                *line = builder::without_advice(line);
            }
        }

        let report = Excerpt::new(&summary, &visuals, bundle.warnings);
        RunResults {
            report,
            baseline,
            files,
        }
    }))
}

impl RunRequest {
    fn options<'a>(&'a self, progress: &'a Progress) -> Options<'a> {
        let mut options = self.scenario.options(progress);
        if let Some(trials) = self.trials {
            options = options.trials(trials);
        }
        options
    }
}
