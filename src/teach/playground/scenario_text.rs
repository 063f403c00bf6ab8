//! A scenario as the page sends it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_api::Options;
use edgelag_base::SourceFile;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::LoadError;

/// A scenario with the files that it names. The engine reads nothing else.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ScenarioText {
    /// The name of its results, such as `quickstart`.
    pub(crate) name: String,
    /// The scenario in TOML.
    pub(crate) text: String,
    /// The texts of the files that the page contains, by the names that the scenario uses.
    #[serde(default)]
    pub(crate) inputs: BTreeMap<String, String>,
}

impl ScenarioText {
    /// How errors name the text.
    pub(crate) fn file_name(&self) -> String {
        format!("{}.toml", self.name)
    }

    pub(crate) fn load(&self) -> Result<Scenario, LoadError> {
        let open = |name: &str| self.open(name);
        edgelag_scenario::load(&self.file_name(), self.text.as_bytes(), &[], &open)
    }

    /// Returns run options with the scenario's name and input files.
    pub(crate) fn options(&self) -> Options<'_> {
        let mut options = Options::new().name(&self.name);
        for (name, text) in &self.inputs {
            options = options.file(name, text.as_str());
        }
        options
    }

    /// Opens a file that the scenario names. The loader puts the error into its own message.
    pub(crate) fn open(&self, name: &str) -> Result<SourceFile, String> {
        const MISSING: &str = "the page does not contain it; run the scenario with `edgelag run`";

        match self.inputs.get(name) {
            Some(text) => Ok(text.as_str().into()),
            None => Err(MISSING.to_owned()),
        }
    }
}
