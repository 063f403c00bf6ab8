//! Writes `why` output to disk. By default, an explanation goes in the results directory it
//! explains.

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

/// The results directory where `edgelag why` writes its output.
pub(crate) struct Destination {
    path: PathBuf,
    dir: ResultsDir,
    /// The directory's existing manifest, if it has one for this scenario.
    manifest: Option<Value>,
    /// The directories that `open` created, deepest first.
    created_dirs: Vec<PathBuf>,
}

/// The help text shown when the output directory is unusable.
const OUT_DIR_HELP: &str = "choose another folder with --out";

impl Destination {
    /// Opens and validates the output directory, so `why` can fail before running any trials.
    ///
    /// Fails if the directory holds another scenario's results (unless `--force` is set) or if its
    /// report page can't be rendered.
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

    /// Verifies that the report page can be rendered from the existing manifest, if any.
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

    /// Releases the lock and removes any directories that `open` created.
    pub(crate) fn abandon(self) {
        drop(self.dir);
        for dir in &self.created_dirs {
            // Ignore errors so that a non-empty directory is simply left in place.
            let _ = std::fs::remove_dir(dir);
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Writes the explanation, replacing any previous one, and regenerates the report page. Returns
    /// the number of files written, excluding the manifest.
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

        // Keep the checksums for any files left by another scenario, so that the next run is
        // allowed to overwrite those files.
        let mut checksums = self.dir.checksums().clone();
        checksums.retain(|name| !is_explanation(name));
        checksums.add(&new_files);
        checksums.store_in(&mut manifest);

        self.dir
            .put(&new_files, is_explanation, &manifest_json(&manifest))?;
        Ok(new_files.len())
    }

    /// Returns the file names listed in the manifest, excluding explanation files.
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

/// Returns the directories that must be created for `path` to exist, deepest first.
fn missing_dirs(path: &Path) -> Vec<PathBuf> {
    path.ancestors()
        .take_while(|dir| !dir.as_os_str().is_empty() && !dir.exists())
        .map(Path::to_owned)
        .collect()
}

/// Returns the run's charts, which the report page shows above the explanation.
fn run_charts(manifest: &Value) -> Vec<Chart> {
    serde_json::from_value(manifest["illustrations"]["charts"].clone()).unwrap_or_default()
}

/// Builds a manifest for a directory that has no completed run.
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

/// Returns true if `manifest` records the same merged TOML as `input`, including every variant.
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

/// Builds the `edgelag why` command line that reproduces this explanation.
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

/// Losslessly converts an `--at` time to seconds, so `1500ms` becomes `1.5s`. Returns anything
/// else, such as a trace timestamp, unchanged.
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
