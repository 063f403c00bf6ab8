//! The output folder of an explanation: by default the results folder that it explains.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::input::ExplainInput;
use crate::args::WhyArgs;
use crate::failure::CliError;
use crate::folder::{ResultsFolder, default_folder};
use crate::output::display_path;
use crate::report::create_page;
use crate::source::rerun;
use crate::why::time;
use edgelag_core::base::Span;
use edgelag_experiment::Results;
use edgelag_report::why::is_ours;
use edgelag_report::{Bundle, PAGE, Part, ResultFile, manifest_json};

/// A results folder to which the explanation is added.
pub(crate) struct Destination {
    path: PathBuf,
    folder: ResultsFolder,
    /// The existing manifest.
    manifest: Option<Value>,
    /// The folders that were created for it, innermost first.
    created: Vec<PathBuf>,
}

/// The help text if the output folder cannot be used.
const OTHER_FOLDER: &str = "choose another folder with --out";

impl Destination {
    /// Opens the folder. Before any trial runs, it checks that the folder belongs to this scenario
    /// (unless `--force` is given) and that its page can be created.
    pub(crate) fn open(args: &WhyArgs, input: &ExplainInput) -> Result<Destination, CliError> {
        let path = match (&args.out, &input.results) {
            (Some(out), _) => out.clone(),
            (None, Some((folder, _))) => folder.clone(),
            (None, None) => default_folder(&input.loaded.name)?,
        };
        let is_missing = |folder: &&Path| !folder.as_os_str().is_empty() && !folder.exists();
        let created = path
            .ancestors()
            .take_while(is_missing)
            .map(Path::to_owned)
            .collect();
        let folder = ResultsFolder::open(&path, args.force).map_err(|failure| match failure {
            CliError::Io(message) => CliError::Io(format!("{message}  = help: {OTHER_FOLDER}\n")),
            user_error @ CliError::User(_) => user_error,
        })?;
        let manifest = folder.manifest().cloned();
        let is_other_scenario = manifest
            .as_ref()
            .is_some_and(|manifest| !matches_scenario(manifest, input));
        if is_other_scenario && !args.force {
            return Err(CliError::user(format!(
                "{} contains results of another scenario or of other settings\n  = help: \
                 {OTHER_FOLDER}, or replace run.json and the report there with --force",
                display_path(&path)
            )));
        }
        let destination = Destination {
            path,
            folder,
            manifest: manifest.filter(|_| !is_other_scenario),
            created,
        };
        destination.check_page()?;
        Ok(destination)
    }

    /// Checks that the page can be created from the existing manifest.
    fn check_page(&self) -> Result<(), CliError> {
        let Some(manifest) = &self.manifest else {
            return Ok(());
        };
        let page = create_page(self.folder.directory(), manifest.to_string().as_bytes());
        page.map(drop).map_err(|failure| match failure {
            CliError::User(message) => {
                CliError::User(format!("{}, or {OTHER_FOLDER}\n", message.trim_end()))
            }
            io @ CliError::Io(_) => io,
        })
    }

    /// Abandons the folder and removes the folders that were created for it.
    pub(crate) fn abandon(self) {
        drop(self.folder);
        for folder in &self.created {
            // A folder that is no longer empty stays.
            let _ = std::fs::remove_dir(folder);
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Replaces the files of an earlier explanation, recreates the page and returns the number of
    /// files.
    pub(crate) fn write(
        &mut self,
        (files, parts): (Vec<ResultFile>, Vec<Part>),
        input: &ExplainInput,
        args: &WhyArgs,
    ) -> Result<usize, CliError> {
        let new_names: Vec<String> = files.iter().map(|(name, _)| name.clone()).collect();
        let run_files = self.run_files();
        let mut all_names: Vec<String> = run_files.iter().chain(&new_names).cloned().collect();
        if !run_files.iter().any(|name| name == PAGE) {
            all_names.push(PAGE.to_owned());
        }
        let manifest = if let Some(mut manifest) = self.manifest.clone() {
            let run_parts = manifest["parts"].as_array().cloned().unwrap_or_default();
            let kept_parts = run_parts
                .into_iter()
                .filter(|part| !part["picture"].as_str().is_some_and(is_ours));
            let new_parts = parts.iter().map(|part| serde_json::json!(part));

            manifest["files"] = all_names.into();
            manifest["parts"] = kept_parts.chain(new_parts).collect();
            manifest_json(manifest, &files)
        } else {
            // The folder has no finished run.
            let loaded = &input.loaded;
            let results = Results::default();
            let bundle = Bundle {
                name: &loaded.name,
                command: &command(input, args),
                inputs: &loaded.stored_inputs()?,
                partial: true,
                ..Bundle::new(&loaded.scenario, &results)
            };
            bundle.manifest(&[], &parts, &all_names, &files)
        };

        let page = create_page(self.folder.directory(), &manifest)?;
        let new_files: Vec<ResultFile> = files.into_iter().chain([page]).collect();
        self.folder.put(&new_files, is_ours, &manifest)?;
        Ok(new_files.len())
    }

    /// The files of the run itself, without those of an explanation.
    fn run_files(&self) -> Vec<String> {
        let listed = self
            .manifest
            .as_ref()
            .and_then(|manifest| manifest["files"].as_array());
        let names = listed.into_iter().flatten().filter_map(Value::as_str);
        names
            .filter(|name| !is_ours(name))
            .map(str::to_owned)
            .collect()
    }
}

/// Whether a manifest belongs to the explained scenario.
fn matches_scenario(manifest: &Value, input: &ExplainInput) -> bool {
    let scenario = &input.loaded.scenario;
    let variants = manifest["variants"]
        .as_array()
        .map_or(&[][..], Vec::as_slice);
    let resolved = |variant: &Value| variant["resolved"].as_str().map(str::to_owned);
    manifest["resolved"].as_str().unwrap_or_default() == scenario.merged_toml
        && variants.iter().map(resolved).eq(scenario
            .variants
            .iter()
            .map(|variant| Some(variant.merged_toml.clone())))
}

/// The command line that explains the same reads.
fn command(input: &ExplainInput, args: &WhyArgs) -> String {
    let scenario = &input.loaded.scenario;
    let mut words = vec![rerun::command(
        "why",
        &[&args.source],
        &args.edits.to_edits(),
        scenario,
    )];
    let in_seconds = |at: Span| {
        let nanos = format!(
            "{}.{:09}",
            at.as_nanos() / 1_000_000_000,
            at.as_nanos() % 1_000_000_000
        );
        format!("{}s", nanos.trim_end_matches('0').trim_end_matches('.'))
    };
    // Times as written in a trace stay as they are.
    let at = args
        .at
        .as_ref()
        .map(|at| time(at).map_or_else(|_| at.clone(), in_seconds));
    let values = [
        ("--case", args.case.clone()),
        ("--trial", (args.trial > 0).then(|| args.trial.to_string())),
        ("--namespace", args.namespace.clone()),
        ("--location", args.location.clone()),
        ("--key", args.key.clone()),
        ("--at", at),
    ];
    let options = values
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)));
    words.extend(options.map(|(name, value)| format!("{name} {}", rerun::quote(&value))));
    words.extend(args.each_cause.then(|| "--each-cause".to_owned()));
    words.join(" ")
}
