//! Loads the scenario to explain, from a scenario file or from a results folder.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;

use crate::args::{OverrideArgs, WhyArgs};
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
    pub(crate) fn check_fingerprint(&self, case: &Case, args: &WhyArgs, fingerprint: u64) {
        let Some((_, manifest)) = &self.results else {
            return;
        };
        let edits = &args.edits;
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

/// Loads the scenario that is stored in a manifest.
fn of_results(folder: &Path, edits: &OverrideArgs) -> Result<ExplainInput, CliError> {
    let not_results_folder = |reason: &dyn std::fmt::Display| {
        CliError::user(format!(
            "{} is not a results folder of edgelag: {reason}\n  = help: use a folder written by \
             `edgelag run`, or a scenario file",
            display_path(folder)
        ))
    };
    let path = folder.join(MANIFEST);
    let bytes = Directory::open(folder)
        .and_then(|folder| folder.read(MANIFEST))
        .map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => not_results_folder(&"run.json is missing"),
            _ => CliError::io(format!("reading {}", display_path(&path)), &error),
        })?;
    let manifest: Value = serde_json::from_slice(&bytes)
        .map_err(|error| not_results_folder(&format!("run.json: {error}")))?;
    let version = manifest["edgelag"]
        .as_str()
        .ok_or_else(|| not_results_folder(&"run.json contains no version"))?;
    if version != env!("CARGO_PKG_VERSION") {
        print_message(&format!(
            "warning: the results were written by edgelag {version}, this is {}; trials may differ",
            env!("CARGO_PKG_VERSION")
        ));
    }
    let name = manifest["scenario"]
        .as_str()
        .unwrap_or("results")
        .to_owned();
    let inputs: Vec<ScenarioInput> = match manifest.get("inputs") {
        Some(inputs) => Vec::deserialize(inputs)
            .map_err(|error| not_results_folder(&format!("run.json: inputs: {error}")))?,
        None => Vec::new(),
    };
    if let Some(resolved) = manifest["resolved"].as_str() {
        let source = Source::of_results(&name, resolved, folder, inputs);
        let loaded = Loaded {
            name,
            ..source.load(edits)?
        };
        let results = Some((folder.to_owned(), manifest));
        return Ok(ExplainInput {
            loaded,
            sources: vec![source],
            results,
        });
    }
    let variants = manifest["variants"]
        .as_array()
        .map_or(&[][..], Vec::as_slice);
    let variants = variants
        .iter()
        .filter_map(|variant| Some((variant["name"].as_str()?, variant["resolved"].as_str()?)));
    let sources = variants.map(|(name, text)| {
        // Systems that are compared under one workload share its files.
        let is_own = |input: &&ScenarioInput| {
            input
                .variant
                .as_deref()
                .is_none_or(|variant| variant == name)
        };
        Source::of_results(
            name,
            text,
            folder,
            inputs.iter().filter(is_own).cloned().collect(),
        )
    });
    let sources: Vec<Source> = sources.collect();
    if sources.is_empty() {
        return Err(not_results_folder(&"run.json contains no scenario"));
    }
    let loaded = Loaded {
        name,
        ..load_variants(&sources, edits, Workloads::Any)?
    };
    Ok(ExplainInput {
        loaded,
        sources,
        results: Some((folder.to_owned(), manifest)),
    })
}
