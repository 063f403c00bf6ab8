//! The output folder of an explanation: by default the results folder that it explains.

use std::path::{Path, PathBuf};

use serde_json::Value;

use edgelag_base::Duration;
use edgelag_experiment::ExperimentResults;
use edgelag_explain::WhyReport;
use edgelag_report::{Bundle, Chart, PAGE, ResultFile, is_explanation, manifest_json};

use crate::args::{WhyArgs, parse_duration};
use crate::failure::CliError;
use crate::output::display_path;
use crate::report::render_page;
use crate::results_dir::{ForeignFiles, ResultsDir, default_dir};
use crate::source::{InputScenario, rerun};

/// A results folder to which the explanation is added.
pub(crate) struct Destination {
    path: PathBuf,
    dir: ResultsDir,
    /// The existing manifest.
    manifest: Option<Value>,
    /// The folders that were created for it, innermost first.
    created_dirs: Vec<PathBuf>,
}

/// The help text if the output folder cannot be used.
const OUT_DIR_HELP: &str = "choose another folder with --out";

impl Destination {
    /// Opens the folder. Before any trial runs, it checks that the folder belongs to this scenario
    /// (unless `--force` is given) and that its page can be created.
    pub(crate) fn open(args: &WhyArgs, input: &InputScenario) -> Result<Destination, CliError> {
        let path = match (&args.out, &input.previous_run) {
            (Some(out), _) => out.clone(),
            (None, Some(run)) => run.dir.clone(),
            (None, None) => default_dir(&input.loaded.name)?,
        };
        let created_dirs = missing_dirs(&path);
        let foreign_files = ForeignFiles::from_force(args.force);
        let may_write = |name: &str| name == PAGE || is_explanation(name);
        let dir =
            ResultsDir::open(&path, foreign_files, may_write).map_err(|error| match error {
                io @ CliError::Io(_) => io.with_help(OUT_DIR_HELP),
                user_error @ CliError::User(_) => user_error,
            })?;

        let mut manifest = dir.manifest().cloned();
        let is_other_scenario = manifest
            .as_ref()
            .is_some_and(|manifest| !matches_scenario(manifest, input));
        if is_other_scenario && !args.force {
            return Err(CliError::user(format!(
                "{} contains results from a different scenario or settings",
                display_path(&path)
            ))
            .with_help(format!(
                "{OUT_DIR_HELP}, or replace run.json and the report there with --force"
            )));
        }
        if is_other_scenario {
            manifest = None;
        }

        let destination = Destination {
            path,
            dir,
            manifest,
            created_dirs,
        };
        destination.check_page()?;
        Ok(destination)
    }

    /// Checks that the page can be created from the existing manifest.
    fn check_page(&self) -> Result<(), CliError> {
        let Some(manifest) = &self.manifest else {
            return Ok(());
        };
        let page = render_page(self.dir.directory(), manifest.to_string().as_bytes());
        page.map(drop).map_err(|error| match error {
            CliError::User(message) => {
                CliError::User(format!("{}, or {OUT_DIR_HELP}\n", message.trim_end()))
            }
            io @ CliError::Io(_) => io,
        })
    }

    /// Abandons the folder and removes the folders that were created for it.
    pub(crate) fn abandon(self) {
        drop(self.dir);
        for dir in &self.created_dirs {
            // A folder that is no longer empty stays.
            let _ = std::fs::remove_dir(dir);
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Replaces the files of an earlier explanation, recreates the page and returns the number of
    /// files.
    pub(crate) fn write(
        &mut self,
        why: &WhyReport,
        input: &InputScenario,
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
            None => manifest_without_run(why, input, args)?,
        };
        manifest["files"] = all_names.into();
        manifest["parts"] = serde_json::json!(why.parts(&run_charts(&manifest)));

        let page = render_page(self.dir.directory(), &manifest_json(&manifest))?;
        let new_files: Vec<ResultFile> = files.into_iter().chain([page]).collect();

        // The files of another scenario keep their checksums, so that the next run replaces them.
        let mut checksums = self.dir.checksums().clone();
        checksums.retain(|name| !is_explanation(name));
        checksums.add(&new_files);
        checksums.store_in(&mut manifest);

        self.dir
            .put(&new_files, is_explanation, &manifest_json(&manifest))?;
        Ok(new_files.len())
    }

    /// The files of the run itself, without those of an explanation.
    fn run_files(&self) -> Vec<String> {
        let entries = self
            .manifest
            .as_ref()
            .and_then(|manifest| manifest["files"].as_array());
        let names = entries.into_iter().flatten().filter_map(Value::as_str);
        names
            .filter(|name| !is_explanation(name))
            .map(str::to_owned)
            .collect()
    }
}

/// The folders that have to be created for a path, innermost first.
fn missing_dirs(path: &Path) -> Vec<PathBuf> {
    path.ancestors()
        .take_while(|dir| !dir.as_os_str().is_empty() && !dir.exists())
        .map(Path::to_owned)
        .collect()
}

/// The charts that the page of a manifest shows before its parts.
fn run_charts(manifest: &Value) -> Vec<Chart> {
    serde_json::from_value(manifest["illustrations"]["charts"].clone()).unwrap_or_default()
}

/// The manifest for a folder that has no finished run.
fn manifest_without_run(
    why: &WhyReport,
    input: &InputScenario,
    args: &WhyArgs,
) -> Result<Value, CliError> {
    let loaded = &input.loaded;
    let results = ExperimentResults::default();
    let bundle = Bundle {
        name: &loaded.name,
        command: &command(input, args),
        inputs: &loaded.stored_inputs()?,
        partial: true,
        ..Bundle::new(&loaded.scenario, &results)
    };
    Ok(bundle.manifest_without_run(why.trial_context.case))
}

/// Whether a manifest belongs to the explained scenario.
fn matches_scenario(manifest: &Value, input: &InputScenario) -> bool {
    let scenario = &input.loaded.scenario;
    if manifest["resolved"].as_str().unwrap_or_default() != scenario.merged_toml {
        return false;
    }

    let stored_texts = manifest["variants"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|variant| variant["resolved"].as_str());
    let texts = scenario
        .variants
        .iter()
        .map(|variant| Some(&*variant.merged_toml));
    stored_texts.eq(texts)
}

/// The command line that explains the same reads.
fn command(input: &InputScenario, args: &WhyArgs) -> String {
    let scenario = &input.loaded.scenario;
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
        ("--at", args.at.as_deref().map(normalize_time)),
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
fn normalize_time(text: &str) -> String {
    const NANOS_PER_SECOND: u64 = 1_000_000_000;

    let Ok(nanos) = parse_duration(text).map(Duration::as_nanos) else {
        return text.to_owned();
    };
    let digits = format!(
        "{}.{:09}",
        nanos / NANOS_PER_SECOND,
        nanos % NANOS_PER_SECOND
    );
    format!("{}s", digits.trim_end_matches('0').trim_end_matches('.'))
}
