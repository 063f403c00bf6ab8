//! Loads the scenario for `why` and `validate`, which accept either a scenario file or a results
//! directory.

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

/// The help text shown when a directory contains no scenario.
const HELP: &str = "use a folder written by `edgelag run`, or a scenario file";

/// A loaded scenario, along with the sources it came from.
pub struct InputScenario {
    pub loaded: LoadedScenario,
    /// The scenario's source. A multi-scenario comparison has one source per case.
    pub sources: Vec<ScenarioSource>,
    /// Set only if the scenario came from a results directory.
    pub(crate) previous_run: Option<PreviousRun>,
}

/// The results directory and manifest that a scenario was loaded from.
pub(crate) struct PreviousRun {
    pub(crate) dir: PathBuf,
    manifest: Value,
}

impl InputScenario {
    /// Loads the scenario at `path` and applies `edits`. The path may be a results directory or
    /// anything [`ScenarioSource::read`] accepts.
    ///
    /// # Errors
    /// Fails if the path can't be read or the scenario is invalid.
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

    /// Opens a file referenced by the case at index `case`.
    pub(crate) fn open_file(&self, case: usize, name: &str) -> Result<SourceFile, String> {
        match &self.sources[..] {
            [source] => source.open_file(name),
            sources => sources[case].open_file(name),
        }
    }
}

impl PreviousRun {
    /// Returns true if `fingerprint`, which comes from one trial, differs from the manifest's
    /// fingerprint for the case named `label`.
    ///
    /// The manifest combines all of a case's trials into one fingerprint, so this always returns
    /// false for a multi-trial case.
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

/// The `run.json` fields needed to reload the scenario.
#[derive(Deserialize)]
struct StoredScenario {
    scenario: Option<String>,
    /// The merged TOML. A multi-file comparison stores it per variant instead.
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
        // Also keep inputs that aren't tied to a variant, since systems compared on the same
        // workload share those files.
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

/// Loads the scenario embedded in a results directory's `run.json`.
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

/// Reads `run.json` and warns if a different edgelag version wrote it.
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
