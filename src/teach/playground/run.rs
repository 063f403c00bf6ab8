//! Runs a scenario for the page.

use std::collections::BTreeMap;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_api::{Options, Results};
use edgelag_report::{Excerpt, PageContent};
use edgelag_scenario::Setting;

use crate::playground::error::RequestError;
use crate::playground::scenario_text::ScenarioText;

/// What to run.
#[derive(Debug, Deserialize)]
pub(super) struct RunRequest {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    /// The number of trials; that of the scenario by default.
    trials: Option<u32>,
    /// A setting whose values are compared, as by `edgelag run --vary`.
    vary: Option<VariedSetting>,
    /// The wanted result files. Those that the run does not have are omitted.
    #[serde(default)]
    files: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct VariedSetting {
    /// The dotted key.
    path: String,
    /// Each in TOML.
    values: Vec<String>,
}

/// What the page shows of a run.
#[derive(Debug, Serialize)]
pub(super) struct RunResults {
    /// The answer and the charts, as in `report.html`.
    report: Excerpt,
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

    Ok(RunResults {
        report: excerpt(&results),
        files,
    })
}

fn excerpt(results: &Results) -> Excerpt {
    let manifest = results.file("run.json").expect("each run has a manifest");
    let content = PageContent::read(manifest).expect("this version has written it");
    content.excerpt()
}

impl RunRequest {
    fn options(&self) -> Options<'_> {
        let mut options = Options::new().name(&self.scenario.name);
        if let Some(trials) = self.trials {
            options = options.trials(trials);
        }
        if let Some(varied) = &self.vary {
            options = options.vary(varied.assignment(&self.scenario));
        }
        for (name, text) in &self.scenario.inputs {
            options = options.file(name, text.as_str());
        }
        options
    }
}

impl VariedSetting {
    /// The argument of `--vary`. It lacks the values that contradict other settings, such as fewer
    /// replicas than a write waits for: one of them would prevent the whole comparison.
    fn assignment(&self, scenario: &ScenarioText) -> String {
        let mut valid = self.values.iter().filter(|value| {
            let setting = Setting::from_set(format!("{}={value}", self.path));
            scenario.load_with(&[setting]).is_ok()
        });
        format!("{}={}", self.path, valid.join(","))
    }
}
