//! The scenario that `why` or `validate` examines: from a file, or as a results folder stores it.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;

use edgelag_base::SourceFile;
use edgelag_report::ScenarioInput;
use edgelag_scenario::WorkloadPolicy;

use super::text::ScenarioSource;
use super::{LoadedScenario, load_variants};
use crate::args::OverrideArgs;
use crate::failure::CliError;
use crate::input;
use crate::output::print_message;
use crate::results_dir::{Directory, MANIFEST, ManifestError, ManifestFile, not_results_dir};

/// The help if a folder has no scenario.
const HELP: &str = "use a folder written by `edgelag run`, or a scenario file";

/// A scenario and its origin.
pub struct InputScenario {
    pub loaded: LoadedScenario,
    /// Its text; for a comparison of several scenarios, the text of each case.
    pub sources: Vec<ScenarioSource>,
    /// `None` if it was not read from a results folder.
    pub(crate) previous_run: Option<PreviousRun>,
}

/// The results from which a scenario was read.
pub(crate) struct PreviousRun {
    pub(crate) dir: PathBuf,
    manifest: Value,
}

impl InputScenario {
    /// Loads a results folder, or anything that [`ScenarioSource::read`] accepts, and applies the edits.
    ///
    /// # Errors
    /// The path cannot be read, or its scenario is invalid.
    pub fn read(path: &Path, edits: &OverrideArgs) -> Result<InputScenario, CliError> {
        if path.is_dir() {
            return load_from_results(path, edits);
        }

        let source = ScenarioSource::read(path)?;
        Ok(InputScenario {
            loaded: source.load(edits)?,
            sources: vec![source],
            previous_run: None,
        })
    }

    /// Opens a file that the case at this position names.
    pub(crate) fn open_file(&self, case: usize, name: &str) -> Result<SourceFile, String> {
        match &self.sources[..] {
            [source] => source.open_file(name),
            sources => sources[case].open_file(name),
        }
    }
}

impl PreviousRun {
    /// Whether a trial of the case with this label is known to have had another fingerprint. That
    /// needs a case with a single trial: the manifest has one fingerprint for all of them.
    pub(crate) fn has_fingerprint_mismatch(&self, label: &str, fingerprint: u64) -> bool {
        let case_run = self.manifest["cases"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|run| run["case"] == label && run["trials"] == 1);
        let expected = case_run.and_then(|run| run["fingerprint"].as_str());
        expected.is_some_and(|expected| expected != format!("{fingerprint:016x}"))
    }
}

/// What `run.json` stores of the scenario of its run.
#[derive(Deserialize)]
struct StoredScenario {
    scenario: Option<String>,
    /// The merged text; a comparison of several files has only that of each variant.
    resolved: Option<String>,
    variants: Option<Vec<StoredVariant>>,
    #[serde(default)]
    inputs: Vec<ScenarioInput>,
}

#[derive(Deserialize)]
struct StoredVariant {
    name: String,
    resolved: String,
}

impl StoredScenario {
    fn variant_source(&self, variant: &StoredVariant, dir: &Path) -> ScenarioSource {
        // Systems that are compared under one workload share its files.
        let mut inputs = self.inputs.clone();
        inputs.retain(|input| {
            input
                .variant
                .as_ref()
                .is_none_or(|name| *name == variant.name)
        });
        ScenarioSource::from_results(&variant.name, &variant.resolved, dir, inputs)
    }
}

/// Loads the scenario that is stored in a results folder.
fn load_from_results(dir: &Path, edits: &OverrideArgs) -> Result<InputScenario, CliError> {
    let manifest = read_manifest(dir)?;
    let stored = StoredScenario::deserialize(&manifest)
        .map_err(|error| ManifestError::Malformed(error).into_cli_error(dir, HELP))?;
    let name = stored.scenario.as_deref().unwrap_or("results").to_owned();

    let mut sources = Vec::new();
    let loaded = if let Some(resolved) = &stored.resolved {
        sources.push(ScenarioSource::from_results(
            &name,
            resolved,
            dir,
            stored.inputs,
        ));
        sources[0].load(edits)?
    } else {
        let variants = stored.variants.iter().flatten();
        sources.extend(variants.map(|variant| stored.variant_source(variant, dir)));
        if sources.is_empty() {
            let reason = format!("{MANIFEST} contains no scenario");
            return Err(not_results_dir(dir, reason, HELP));
        }
        load_variants(&sources, edits, WorkloadPolicy::Any)?
    };

    Ok(InputScenario {
        loaded: LoadedScenario { name, ..loaded },
        sources,
        previous_run: Some(PreviousRun {
            dir: dir.to_owned(),
            manifest,
        }),
    })
}

/// Reads `run.json`, and warns if another version has written it.
fn read_manifest(dir: &Path) -> Result<Value, CliError> {
    let manifest = Directory::open(dir)
        .map_err(ManifestError::Io)
        .and_then(|directory| ManifestFile::read(&directory))
        .map_err(|error| error.into_cli_error(dir, HELP))?
        .json;
    input::register([dir.join(MANIFEST)]);

    let Some(version) = manifest["edgelag"].as_str() else {
        return Err(ManifestError::Foreign.into_cli_error(dir, HELP));
    };
    if version != env!("CARGO_PKG_VERSION") {
        print_message(&format!(
            "warning: the results were written by edgelag {version}, this is {}; trials may differ",
            env!("CARGO_PKG_VERSION")
        ));
    }
    Ok(manifest)
}
