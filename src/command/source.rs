//! Loads scenarios from files, presets and standard input.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use itertools::Itertools;

use super::args::{OverrideArgs, ScenarioArgs};
use super::failure::CliError;
use super::input::{self, IoFailureFlag};
use super::input_files::{InputFile, open_input};
use super::output::{display_path, print_message};
use super::presets::find;
use super::terminal::message_width;
use edgelag_core::base::SourceFile;
use edgelag_core::base::limits::SCENARIO_BYTES;
use edgelag_measurements::toml_string;
use edgelag_report::{InputContent, ScenarioInput};
use edgelag_scenario::text::{LoadError, escape};
use edgelag_scenario::{
    Files, Scenario, Setting, SourceText, Workloads, is_scenario_file, load, load_side_by_side,
    merged_toml_with_sources, presets,
};

/// A scenario and the name of its results.
pub struct Loaded {
    pub(super) name: String,
    pub scenario: Scenario,
    pub(super) warnings: Vec<String>,
    /// The files that the scenario names, without other scenarios: these are part of the merged
    /// text.
    pub files: Vec<InputFile>,
}

/// The text of a scenario, before parsing.
pub struct Source {
    name: String,
    /// The path as given, or the name of a text in memory.
    origin: String,
    bytes: Vec<u8>,
    folder: PathBuf,
    /// The files that are stored with the results from which the text comes; opened instead of
    /// those in the folder.
    stored: Vec<ScenarioInput>,
    /// The files opened so far, by name.
    opened: Mutex<BTreeMap<String, SourceFile>>,
    /// Whether reading a referenced file failed.
    io_failure: IoFailureFlag,
}

/// Loads the scenario of the arguments and applies their settings.
///
/// # Errors
/// The scenario cannot be read, or is invalid with these settings.
pub fn scenario(args: &ScenarioArgs) -> Result<Loaded, CliError> {
    single(&args.scenario, &args.edits)
}

/// Loads the scenario at a path and applies settings.
pub(super) fn single(path: &Path, edits: &OverrideArgs) -> Result<Loaded, CliError> {
    Source::read(path)?.load(edits)
}

/// Loads several scenarios as the variants of a comparison and applies the settings to each.
pub(super) fn several(
    paths: &[PathBuf],
    edits: &OverrideArgs,
    workloads: Workloads,
) -> Result<Loaded, CliError> {
    let sources = paths
        .iter()
        .map(|path| Source::read(path))
        .collect::<Result<Vec<_>, _>>()?;
    load_variants(&sources, edits, workloads)
}

/// Loads the workload of a scenario on several systems: presets, or scenario files relative to the
/// current folder.
pub(super) fn on_systems(
    path: &Path,
    systems: &[String],
    edits: &OverrideArgs,
) -> Result<Loaded, CliError> {
    let source = Source::read(path)?;
    let settings = source.settings_on(systems, edits)?;
    let loaded = source.load_with_settings(&settings)?;
    // Not the folder of the scenario's own results.
    Ok(Loaded {
        name: format!("{}-on-systems", loaded.name),
        ..loaded
    })
}

/// The merged scenario of the arguments, on each of the systems if there are any. Each value has
/// its source.
pub(super) fn resolved(args: &ScenarioArgs, systems: &[String]) -> Result<String, CliError> {
    let source = Source::read(&args.scenario)?;
    let settings = match systems {
        [] => settings(&args.edits),
        _ => source.settings_on(systems, &args.edits)?,
    };
    let files: &Files = &|name| source.open_file(name);
    let text = merged_toml_with_sources(&source.origin, &source.bytes, &settings, files);
    text.map_err(|errors| to_error(&errors, source.io_failure.is_set()))
}

/// The same for texts that are already loaded.
pub(super) fn load_variants(
    sources: &[Source],
    edits: &OverrideArgs,
    workloads: Workloads,
) -> Result<Loaded, CliError> {
    let mut names: Vec<String> = Vec::new();
    for source in sources {
        let numbered = (2..).map(|number| format!("{}-{number}", source.name));
        let mut free = std::iter::once(source.name.clone()).chain(numbered);
        names.extend(free.find(|name| !names.contains(name)));
    }
    let open_files: Vec<_> = sources
        .iter()
        .map(|source| |name: &str| source.open_file(name))
        .collect();
    let texts = sources
        .iter()
        .zip(&names)
        .zip(&open_files)
        .map(|((source, name), files)| SourceText {
            name,
            path: &source.origin,
            bytes: &source.bytes,
            files,
        });
    let loaded = load_side_by_side(&texts.collect::<Vec<_>>(), &settings(edits), workloads);
    let name = match &names[..] {
        [a, b, c, rest @ ..] if !rest.is_empty() => {
            format!("{a}-vs-{b}-vs-{c}-and-{}-more", rest.len())
        }
        few => few.join("-vs-"),
    };
    let loaded = Loaded::new(
        name,
        loaded,
        sources.iter().any(|source| source.io_failure.is_set()),
    )?;
    let files = sources
        .iter()
        .zip(&names)
        .flat_map(|(source, name)| source.opened_files(Some(name)));
    Ok(Loaded {
        files: files.collect(),
        ..loaded
    })
}

impl Loaded {
    /// Prints warnings and notes. An invalid scenario is a user error, unless reading a file
    /// failed.
    pub(super) fn new(
        name: String,
        loaded: Result<Scenario, LoadError>,
        is_io_failure: bool,
    ) -> Result<Loaded, CliError> {
        let scenario = loaded.map_err(|errors| to_error(&errors, is_io_failure))?;
        let warnings = scenario.warnings();
        for warning in &warnings {
            print_message(&format!("warning: {warning}"));
        }
        scenario
            .notes
            .iter()
            .for_each(|note| print_message(&format!("note: {note}")));
        Ok(Loaded {
            name,
            scenario,
            warnings,
            files: Vec::new(),
        })
    }

    /// What `run.json` stores of the files that the scenario names.
    pub(super) fn stored_inputs(&self) -> Result<Vec<ScenarioInput>, CliError> {
        self.files.iter().map(InputFile::for_manifest).collect()
    }
}

fn to_error(errors: &LoadError, is_io_failure: bool) -> CliError {
    let kind = if is_io_failure {
        CliError::Io
    } else {
        CliError::User
    };
    kind(format!(
        "{}\n",
        errors.render_for_terminal(message_width()).trim_end()
    ))
}

fn settings(edits: &OverrideArgs) -> Vec<Setting> {
    let mut settings: Vec<Setting> = edits.set.iter().map(Setting::from_set).collect();
    settings.extend(
        edits
            .seed
            .map(|seed| Setting::new("--seed", format!("seed={seed}"))),
    );
    let skips = edits.skip_bad_rows.then(|| "skip_bad_rows=true".to_owned());
    settings.extend(skips.map(|setting| Setting::new("--skip-bad-rows", setting)));
    settings.extend(
        edits
            .trials
            .map(|trials| Setting::new("--trials", format!("trials={trials}"))),
    );
    settings
}

impl Source {
    /// A text from a results folder, with the files that are stored there.
    pub(super) fn of_results(
        name: &str,
        text: &str,
        folder: &Path,
        stored: Vec<ScenarioInput>,
    ) -> Source {
        let source = Source::new(
            name.to_owned(),
            name.to_owned(),
            text.as_bytes().to_vec(),
            folder.to_owned(),
        );
        Source { stored, ..source }
    }

    /// Adds a file that is only in memory.
    pub(super) fn add_file(&mut self, name: String, text: String) {
        self.stored.push(ScenarioInput {
            variant: None,
            name,
            content: InputContent::Text(text),
        });
    }

    /// The name of the results, and the text as it is.
    pub fn name_and_text(&self) -> (&str, String) {
        (
            &self.name,
            String::from_utf8_lossy(&self.bytes).into_owned(),
        )
    }

    fn new(name: String, origin: String, bytes: Vec<u8>, folder: PathBuf) -> Source {
        let (stored, opened, io_failure) = Default::default();
        Source {
            name,
            origin,
            bytes,
            folder,
            stored,
            opened,
            io_failure,
        }
    }

    /// Parses the scenario and applies settings.
    pub(super) fn load(&self, edits: &OverrideArgs) -> Result<Loaded, CliError> {
        self.load_with_settings(&settings(edits))
    }

    /// The same for a scenario that edgelag has changed: its warnings say nothing to the user.
    pub(super) fn load_changed(&self, edits: &OverrideArgs) -> Result<Scenario, CliError> {
        load(&self.origin, &self.bytes, &settings(edits), &|name| {
            self.open_file(name)
        })
        .map_err(|errors| to_error(&errors, self.io_failure.is_set()))
    }

    fn load_with_settings(&self, settings: &[Setting]) -> Result<Loaded, CliError> {
        let files: &Files = &|name| self.open_file(name);
        let loaded = load(&self.origin, &self.bytes, settings, files);
        let loaded = Loaded::new(self.name.clone(), loaded, self.io_failure.is_set())?;
        Ok(Loaded {
            files: self.opened_files(None),
            ..loaded
        })
    }

    /// The settings that run the workload of this scenario on systems.
    fn settings_on(
        &self,
        systems: &[String],
        edits: &OverrideArgs,
    ) -> Result<Vec<Setting>, CliError> {
        if systems.len() < 2 {
            let own = if is_scenario_file(&self.origin) {
                display_path(Path::new(&self.origin))
            } else {
                "my.toml".into()
            };
            let other = systems.first().filter(|system| **system != self.origin);
            let other = other.map_or("workers-kv", |system| system.as_str());
            return Err(CliError::user(format!(
                "`--on` needs at least two systems\n  = help: to compare with the scenario's own \
                 system, name both: --on {own},{}",
                escape(other)
            )));
        }
        // The scenario names files relative to its own folder, but the command line relative to the
        // current one.
        let is_elsewhere = !self.folder.as_os_str().is_empty();
        let systems = systems.iter().map(|system| {
            if is_elsewhere && is_scenario_file(system) {
                std::path::absolute(system).map(|path| path.display().to_string())
            } else {
                Ok(system.clone())
            }
        });
        let systems: Vec<String> = systems
            .collect::<Result<_, _>>()
            .map_err(|error| CliError::io("finding the current folder", &error))?;
        let mut settings = settings(edits);
        let systems = systems.iter().map(|system| toml_string(system)).join(",");
        settings.push(Setting::new("--on", format!("compare.systems=[{systems}]")));
        Ok(settings)
    }

    /// Reads a scenario file, a preset (`preset:NAME`) or standard input (`-`), without parsing it.
    ///
    /// # Errors
    /// The preset is unknown, or the text cannot be read or is too large.
    pub fn read(path: &Path) -> Result<Source, CliError> {
        let origin = path.display().to_string();
        let (name, bytes, folder) = match (path.to_str(), origin.strip_prefix("preset:")) {
            (Some("-"), _) => ("stdin".to_owned(), read_stdin()?, PathBuf::new()),
            (_, Some(preset)) => {
                let text = find(preset)?.text;
                (preset.to_owned(), text.as_bytes().to_vec(), PathBuf::new())
            }
            _ => {
                let folder = path.parent().map(Path::to_path_buf).unwrap_or_default();
                let stem = path.file_stem().map(|stem| escape(&stem.to_string_lossy()));
                let bytes = input::read(path, SCENARIO_BYTES as u64)
                    .map_err(|error| read_error(path, &error))?;
                (stem.unwrap_or_default(), bytes, folder)
            }
        };
        Ok(Source::new(name, origin, bytes, folder))
    }

    /// Opens a file that the scenario names: the stored one, or else one relative to the folder of
    /// the scenario.
    pub(super) fn open_file(&self, name: &str) -> Result<SourceFile, String> {
        let mut opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(file) = opened.get(name) {
            return Ok(file.clone());
        }
        let file = match self.stored(name) {
            Some(content) => open_input(content, &self.io_failure)?,
            None => input::open_source(&self.path_of(name), &self.io_failure)?,
        };
        opened.insert(name.to_owned(), file.clone());
        Ok(file)
    }

    /// The files that the scenario names. If the scenario is invalid, only other scenarios: it may
    /// name private files by mistake.
    pub fn named_files(&self) -> BTreeMap<String, SourceFile> {
        let loaded = load(&self.origin, &self.bytes, &[], &|name| self.open_file(name));
        let mut opened = self
            .opened
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        opened.retain(|name, _| loaded.is_ok() || is_scenario_file(name));
        opened
    }

    fn stored(&self, name: &str) -> Option<&InputContent> {
        self.stored
            .iter()
            .find(|input| input.name == name)
            .map(|input| &input.content)
    }

    fn path_of(&self, name: &str) -> PathBuf {
        match self.stored(name) {
            Some(InputContent::File { path, .. }) => path.into(),
            _ => self.folder.join(name),
        }
    }

    /// The opened files, without scenarios. `variant` is the name of this scenario if several are
    /// compared.
    fn opened_files(&self, variant: Option<&String>) -> Vec<InputFile> {
        let opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        let opened = opened.iter().filter(|(name, _)| !is_scenario_file(name));
        let file = |(name, content): (&String, &SourceFile)| InputFile {
            variant: variant.cloned(),
            name: name.clone(),
            path: self.path_of(name),
            content: content.clone(),
        };
        opened.map(file).collect()
    }
}

/// Checks that no trace has changed since the scenario was loaded.
///
/// # Errors
/// If a trace has changed or cannot be read.
pub(super) fn check_traces(scenario: &Scenario) -> Result<(), CliError> {
    let mut traces = scenario
        .cases
        .iter()
        .flat_map(|case| &case.populations)
        .filter_map(|it| it.trace.as_ref());
    match traces.find_map(|trace| Some((trace, trace.broken_reason()?))) {
        None => Ok(()),
        Some((trace, reason)) => {
            let action = format!("replaying {}", escape(&trace.file));
            Err(CliError::io(action, &std::io::Error::other(reason)))
        }
    }
}

fn read_error(path: &Path, error: &std::io::Error) -> CliError {
    let action = format!("cannot read the scenario {}", display_path(path));
    if input::is_io_failure(error) {
        return CliError::io(action, error);
    }
    let is_preset = presets()
        .iter()
        .any(|preset| Path::new(preset.name) == path);
    let help = match error.kind() {
        ErrorKind::InvalidInput => {
            "\n  = help: to read from a pipe, use `-` and standard input".to_owned()
        }
        _ if is_preset => format!(
            "\n  = help: for the built-in scenario, write preset:{}",
            path.display()
        ),
        _ => String::new(),
    };
    CliError::user(format!("{action}: {error}{help}"))
}

fn read_stdin() -> Result<Vec<u8>, CliError> {
    let mut bytes = Vec::new();
    let read = std::io::stdin()
        .lock()
        .take(SCENARIO_BYTES as u64 + 1)
        .read_to_end(&mut bytes);
    read.map_err(|error| CliError::io("reading standard input", &error))?;
    Ok(bytes)
}
