//! Loads the scenario to explain, from a scenario file or from a results folder.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;

use crate::args::OverrideArgs;
use crate::failure::CliError;
use crate::folder::{Directory, MANIFEST};
use crate::output::{display_path, print_message};
use crate::source::{Loaded, Source, load_variants};
use edgelag_api::Edits;
use edgelag_core::base::SourceFile;
use edgelag_core::case::Case;
use edgelag_report::ScenarioInput;
use edgelag_scenario::Workloads;

/// A scenario and its origin.
pub(crate) struct ExplainInput {
    pub(crate) loaded: Loaded,
    /// Its text; for a comparison of several scenarios, the text of each.
    pub(crate) sources: Vec<Source>,
    /// The results folder that it was read from, with its manifest.
    pub(crate) results: Option<(PathBuf, Value)>,
}

impl ExplainInput {
    pub(crate) fn read(path: &Path, edits: &OverrideArgs) -> Result<ExplainInput, CliError> {
        if path.is_dir() {
            return of_results(path, edits);
        }
        let source = Source::read(path)?;
        Ok(ExplainInput {
            loaded: source.load(edits)?,
            sources: vec![source],
            results: None,
        })
    }

    /// Opens a file that a case names.
    pub(crate) fn open_file(&self, case: usize, name: &str) -> Result<SourceFile, String> {
        let source = if self.sources.len() > 1 {
            &self.sources[case]
        } else {
            &self.sources[0]
        };
        source.open_file(name)
    }

    /// Warns if the repeated trial differs from the one in the folder. This is only detected for
    /// cases with a single trial: the manifest has one fingerprint for all trials of a case.
    pub(crate) fn check_fingerprint(&self, case: &Case, edits: &OverrideArgs, fingerprint: u64) {
        let Some((_, manifest)) = &self.results else {
            return;
        };
        if edits.to_edits() != Edits::default() {
            return;
        }

        let cases = manifest["cases"].as_array().map_or(&[][..], Vec::as_slice);
        let case_run = cases
            .iter()
            .find(|run| run["case"] == case.label && run["trials"] == 1);
        let recorded = case_run.and_then(|run| run["fingerprint"].as_str());
        if recorded.is_some_and(|recorded| recorded != format!("{fingerprint:016x}")) {
            print_message(
                "warning: the repeated trial differs from the one in the results folder; the \
                 explanation refers to the repeated trial\n  = help: run the scenario again",
            );
        }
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
    fn source_of(&self, variant: &StoredVariant, folder: &Path) -> Source {
        // Systems that are compared under one workload share its files.
        let mut inputs = self.inputs.clone();
        inputs.retain(|input| {
            input
                .variant
                .as_ref()
                .is_none_or(|name| *name == variant.name)
        });
        Source::of_results(&variant.name, &variant.resolved, folder, inputs)
    }
}

/// Loads the scenario that is stored in a results folder.
fn of_results(folder: &Path, edits: &OverrideArgs) -> Result<ExplainInput, CliError> {
    let manifest = read_manifest(folder)?;
    let stored = StoredScenario::deserialize(&manifest)
        .map_err(|error| not_results_folder(folder, &format!("run.json: {error}")))?;
    let name = stored.scenario.as_deref().unwrap_or("results").to_owned();

    let mut sources = Vec::new();
    let loaded = if let Some(resolved) = &stored.resolved {
        sources.push(Source::of_results(&name, resolved, folder, stored.inputs));
        sources[0].load(edits)?
    } else {
        let variants = stored.variants.iter().flatten();
        sources.extend(variants.map(|variant| stored.source_of(variant, folder)));
        if sources.is_empty() {
            return Err(not_results_folder(folder, "run.json contains no scenario"));
        }
        load_variants(&sources, edits, Workloads::Any)?
    };

    Ok(ExplainInput {
        loaded: Loaded { name, ..loaded },
        sources,
        results: Some((folder.to_owned(), manifest)),
    })
}

/// Reads `run.json`, and warns if another version has written it.
fn read_manifest(folder: &Path) -> Result<Value, CliError> {
    let bytes = match Directory::open(folder).and_then(|folder| folder.read(MANIFEST)) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return Err(not_results_folder(folder, "run.json is missing"));
        }
        Err(error) => {
            let action = format!("reading {}", display_path(&folder.join(MANIFEST)));
            return Err(CliError::io(action, &error));
        }
    };
    let manifest: Value = serde_json::from_slice(&bytes)
        .map_err(|error| not_results_folder(folder, &format!("run.json: {error}")))?;

    let Some(version) = manifest["edgelag"].as_str() else {
        return Err(not_results_folder(folder, "run.json contains no version"));
    };
    if version != env!("CARGO_PKG_VERSION") {
        print_message(&format!(
            "warning: the results were written by edgelag {version}, this is {}; trials may differ",
            env!("CARGO_PKG_VERSION")
        ));
    }
    Ok(manifest)
}

fn not_results_folder(folder: &Path, reason: &str) -> CliError {
    CliError::user(format!(
        "{} is not a results folder of edgelag: {reason}\n  = help: use a folder written by \
         `edgelag run`, or a scenario file",
        display_path(folder)
    ))
}
