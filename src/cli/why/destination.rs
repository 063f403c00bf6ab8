//! The output folder of an explanation: by default the results folder that it explains.

use std::path::{Path, PathBuf};

use serde_json::Value;

use edgelag_base::Duration;
use edgelag_experiment::Results;
use edgelag_explain::Why;
use edgelag_report::{Bundle, Chart, PAGE, ResultFile, is_explanation, manifest_json};

use crate::args::{WhyArgs, time};
use crate::failure::CliError;
use crate::folder::{ForeignFiles, ResultsFolder, default_folder};
use crate::output::display_path;
use crate::report::create_page;
use crate::source::{Subject, rerun};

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
    pub(crate) fn open(args: &WhyArgs, subject: &Subject) -> Result<Destination, CliError> {
        let path = match (&args.out, &subject.earlier_run) {
            (Some(out), _) => out.clone(),
            (None, Some(run)) => run.folder.clone(),
            (None, None) => default_folder(&subject.loaded.name)?,
        };
        let created = missing_folders(&path);
        let foreign_files = ForeignFiles::from_force(args.force);
        let may_write = |name: &str| name == PAGE || is_explanation(name);
        let folder =
            ResultsFolder::open(&path, foreign_files, may_write).map_err(
                |failure| match failure {
                    io @ CliError::Io(_) => io.with_help(OTHER_FOLDER),
                    user_error @ CliError::User(_) => user_error,
                },
            )?;

        let mut manifest = folder.manifest().cloned();
        let is_other_scenario = manifest
            .as_ref()
            .is_some_and(|manifest| !matches_scenario(manifest, subject));
        if is_other_scenario && !args.force {
            return Err(CliError::user(format!(
                "{} contains results from a different scenario or settings",
                display_path(&path)
            ))
            .with_help(format!(
                "{OTHER_FOLDER}, or replace run.json and the report there with --force"
            )));
        }
        if is_other_scenario {
            manifest = None;
        }

        let destination = Destination {
            path,
            folder,
            manifest,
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
        why: &Why,
        subject: &Subject,
        args: &WhyArgs,
    ) -> Result<usize, CliError> {
        let files = why.files();

        let mut all_names = self.run_files();
        all_names.extend(files.iter().map(|(name, _)| name.clone()));
        if !all_names.iter().any(|name| name == PAGE) {
            all_names.push(PAGE.to_owned());
        }

        let mut manifest = match &self.manifest {
            Some(manifest) => manifest.clone(),
            None => manifest_without_run(why, subject, args)?,
        };
        manifest["files"] = all_names.into();
        manifest["parts"] = serde_json::json!(why.parts(&charts_of_run(&manifest)));

        let page = create_page(self.folder.directory(), &manifest_json(&manifest))?;
        let new_files: Vec<ResultFile> = files.into_iter().chain([page]).collect();

        // The files of another scenario keep their checksums, so that the next run replaces them.
        let mut checksums = self.folder.checksums().clone();
        checksums.retain(|name| !is_explanation(name));
        checksums.add(&new_files);
        checksums.store_in(&mut manifest);

        self.folder
            .put(&new_files, is_explanation, &manifest_json(&manifest))?;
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
            .filter(|name| !is_explanation(name))
            .map(str::to_owned)
            .collect()
    }
}

/// The folders that have to be created for a path, innermost first.
fn missing_folders(path: &Path) -> Vec<PathBuf> {
    path.ancestors()
        .take_while(|folder| !folder.as_os_str().is_empty() && !folder.exists())
        .map(Path::to_owned)
        .collect()
}

/// The charts that the page of a manifest shows before its parts.
fn charts_of_run(manifest: &Value) -> Vec<Chart> {
    serde_json::from_value(manifest["illustrations"]["charts"].clone()).unwrap_or_default()
}

/// The manifest for a folder that has no finished run.
fn manifest_without_run(why: &Why, subject: &Subject, args: &WhyArgs) -> Result<Value, CliError> {
    let loaded = &subject.loaded;
    let results = Results::default();
    let bundle = Bundle {
        name: &loaded.name,
        command: &command(subject, args),
        inputs: &loaded.stored_inputs()?,
        partial: true,
        ..Bundle::new(&loaded.scenario, &results)
    };
    Ok(bundle.manifest_without_run(why.trial_context.case))
}

/// Whether a manifest belongs to the explained scenario.
fn matches_scenario(manifest: &Value, subject: &Subject) -> bool {
    let scenario = &subject.loaded.scenario;
    if manifest["resolved"].as_str().unwrap_or_default() != scenario.merged_toml {
        return false;
    }

    let stored_texts = manifest["variants"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|variant| variant["resolved"].as_str());
    let texts = scenario.variants.iter().map(|one| Some(&*one.merged_toml));
    stored_texts.eq(texts)
}

/// The command line that explains the same reads.
fn command(subject: &Subject, args: &WhyArgs) -> String {
    let scenario = &subject.loaded.scenario;
    let mut words = vec![rerun::command(
        "why",
        &[&args.source],
        &args.edits().to_edits(),
        scenario,
    )];

    let options = [
        ("--case", args.case.clone()),
        ("--trial", (args.trial > 0).then(|| args.trial.to_string())),
        ("--client", args.client.clone()),
        ("--namespace", args.namespace.clone()),
        ("--location", args.location.clone()),
        ("--key", args.key.clone()),
        ("--at", args.at.as_deref().map(in_seconds)),
        ("--count", args.count.map(|count| count.to_string())),
    ];
    for (name, value) in options {
        if let Some(value) = value {
            words.push(format!("{name} {}", rerun::quote(&value)));
        }
    }

    if args.each_cause {
        words.push("--each-cause".to_owned());
    }
    words.join(" ")
}

/// A time of the trial in seconds, without loss. A time as written in a trace stays as it is.
fn in_seconds(text: &str) -> String {
    const NANOS_PER_SECOND: u64 = 1_000_000_000;

    let Ok(nanos) = time(text).map(Duration::as_nanos) else {
        return text.to_owned();
    };
    let digits = format!(
        "{}.{:09}",
        nanos / NANOS_PER_SECOND,
        nanos % NANOS_PER_SECOND
    );
    format!("{}s", digits.trim_end_matches('0').trim_end_matches('.'))
}
