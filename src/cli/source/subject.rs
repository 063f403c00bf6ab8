//! The scenario that `why` or `validate` examines: from a file, or as a results folder stores it.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;

use edgelag_base::SourceFile;
use edgelag_report::ScenarioInput;
use edgelag_scenario::Workloads;

use super::text::Source;
use super::{Loaded, load_variants};
use crate::args::OverrideArgs;
use crate::failure::CliError;
use crate::folder::{Directory, MANIFEST, ManifestError, ManifestFile, not_results_folder};
use crate::input;
use crate::output::print_message;

/// The help if a folder has no scenario.
const HELP: &str = "use a folder written by `edgelag run`, or a scenario file";

/// A scenario and its origin.
pub struct Subject {
    pub loaded: Loaded,
    /// Its text; for a comparison of several scenarios, the text of each case.
    pub sources: Vec<Source>,
    /// `None` if it was not read from a results folder.
    pub(crate) earlier_run: Option<EarlierRun>,
}

/// The results from which a scenario was read.
pub(crate) struct EarlierRun {
    pub(crate) folder: PathBuf,
    manifest: Value,
}

impl Subject {
    /// Loads a results folder, or anything that [`Source::read`] accepts, and applies the edits.
    ///
    /// # Errors
    /// The path cannot be read, or its scenario is invalid.
    pub fn read(path: &Path, edits: &OverrideArgs) -> Result<Subject, CliError> {
        if path.is_dir() {
            return of_results(path, edits);
        }

        let source = Source::read(path)?;
        Ok(Subject {
            loaded: source.load(edits)?,
            sources: vec![source],
            earlier_run: None,
        })
    }

    /// Opens a file that the case at this position names.
    pub(crate) fn open_file(&self, case: usize, name: &str) -> Result<SourceFile, String> {
        match &self.sources[..] {
            [only] => only.open_file(name),
            several => several[case].open_file(name),
        }
    }
}

impl EarlierRun {
    /// Whether a trial of the case with this label is known to have had another fingerprint. That
    /// needs a case with a single trial: the manifest has one fingerprint for all of them.
    pub(crate) fn contradicts(&self, label: &str, fingerprint: u64) -> bool {
        let case_run = self.manifest["cases"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|run| run["case"] == label && run["trials"] == 1);
        let recorded = case_run.and_then(|run| run["fingerprint"].as_str());
        recorded.is_some_and(|recorded| recorded != format!("{fingerprint:016x}"))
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
        Source::for_results(&variant.name, &variant.resolved, folder, inputs)
    }
}

/// Loads the scenario that is stored in a results folder.
fn of_results(folder: &Path, edits: &OverrideArgs) -> Result<Subject, CliError> {
    let manifest = read_manifest(folder)?;
    let stored = StoredScenario::deserialize(&manifest)
        .map_err(|error| ManifestError::Malformed(error).for_user(folder, HELP))?;
    let name = stored.scenario.as_deref().unwrap_or("results").to_owned();

    let mut sources = Vec::new();
    let loaded = if let Some(resolved) = &stored.resolved {
        sources.push(Source::for_results(&name, resolved, folder, stored.inputs));
        sources[0].load(edits)?
    } else {
        let variants = stored.variants.iter().flatten();
        sources.extend(variants.map(|variant| stored.source_of(variant, folder)));
        if sources.is_empty() {
            let reason = format!("{MANIFEST} contains no scenario");
            return Err(not_results_folder(folder, reason, HELP));
        }
        load_variants(&sources, edits, Workloads::Any)?
    };

    Ok(Subject {
        loaded: Loaded { name, ..loaded },
        sources,
        earlier_run: Some(EarlierRun {
            folder: folder.to_owned(),
            manifest,
        }),
    })
}

/// Reads `run.json`, and warns if another version has written it.
fn read_manifest(folder: &Path) -> Result<Value, CliError> {
    let manifest = Directory::open(folder)
        .map_err(ManifestError::Io)
        .and_then(|directory| ManifestFile::read(&directory))
        .map_err(|error| error.for_user(folder, HELP))?
        .json;
    input::register([folder.join(MANIFEST)]);

    let Some(version) = manifest["edgelag"].as_str() else {
        return Err(ManifestError::Foreign.for_user(folder, HELP));
    };
    if version != env!("CARGO_PKG_VERSION") {
        print_message(&format!(
            "warning: the results were written by edgelag {version}, this is {}; trials may differ",
            env!("CARGO_PKG_VERSION")
        ));
    }
    Ok(manifest)
}
