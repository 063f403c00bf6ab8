//! The wire format for scenarios in playground requests.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_api::Options;
use edgelag_base::SourceFile;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::LoadError;

use super::progress::Progress;

/// A scenario bundled with its input files, which are the only files that the engine can read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ScenarioText {
    /// The name used to label results, such as `quickstart`.
    pub(crate) name: String,
    /// The TOML source.
    pub(crate) text: String,
    /// Input file contents, keyed by the file name used in the scenario.
    #[serde(default)]
    pub(crate) inputs: BTreeMap<String, String>,
}

impl ScenarioText {
    /// Returns the file name to show in diagnostics.
    pub(crate) fn file_name(&self) -> String {
        format!("{}.toml", self.name)
    }

    pub(crate) fn load(&self) -> Result<Scenario, LoadError> {
        let open = |name: &str| self.open(name);
        edgelag_scenario::load(&self.file_name(), self.text.as_bytes(), &[], &open)
    }

    /// Returns run options with the scenario's name and input files, which report to `progress`.
    pub(super) fn options<'a>(&'a self, progress: &'a Progress) -> Options<'a> {
        let mut options = Options::new().name(&self.name).on_progress(|fraction| {
            progress.advance_to(fraction);
            true
        });
        for (name, text) in &self.inputs {
            options = options.file(name, text.as_str());
        }
        options
    }

    /// Opens a bundled input file. The error is a sentence fragment that the loader includes in its
    /// diagnostic.
    pub(crate) fn open(&self, name: &str) -> Result<SourceFile, String> {
        const MISSING: &str = "the page does not contain it; run the scenario with `edgelag run`";

        match self.inputs.get(name) {
            Some(text) => Ok(text.as_str().into()),
            None => Err(MISSING.to_owned()),
        }
    }
}
