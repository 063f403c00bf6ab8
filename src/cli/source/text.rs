//! Reads scenario source text and resolves the files it references.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use edgelag_base::SourceFile;
use edgelag_base::limits::SCENARIO_BYTES;
use edgelag_report::{InputContent, ScenarioInput};
use edgelag_scenario::text::escape;
use edgelag_scenario::{
    Preset, is_scenario_file, load, preset_named, presets, starter_scenario, suggest_preset,
};

use super::files::{InputFile, open_input};
use crate::failure::CliError;
use crate::input::{self, IoFailureFlag};
use crate::output::display_path;

/// An unparsed scenario, plus the context needed to open the files it references.
pub struct ScenarioSource {
    /// The file stem or preset name, used to name the results.
    pub(crate) name: String,
    /// The path as the user typed it, or a label for an in-memory source.
    pub(crate) origin: String,
    pub(crate) bytes: Vec<u8>,
    /// The base directory for relative paths. `None` if the source is self-contained and must not
    /// open any other files.
    base_dir: Option<PathBuf>,
    /// Input files saved with an earlier run's results. These take precedence over files in
    /// `base_dir`.
    stored_inputs: Vec<ScenarioInput>,
    /// The files opened so far, keyed by name.
    file_cache: Mutex<BTreeMap<String, InputFile>>,
    /// Set when an I/O error occurs while reading a referenced file.
    io_failure: IoFailureFlag,
}

impl ScenarioSource {
    /// Reads a scenario without parsing it. `path` may be a file, `-` for stdin, or `preset:NAME`
    /// for the scenario that `edgelag new --on NAME` generates.
    ///
    /// # Errors
    /// Fails if the preset is unknown, or if the input is unreadable or too large.
    pub fn read(path: &Path) -> Result<ScenarioSource, CliError> {
        let origin = path.display().to_string();
        let current_dir = Path::new("");
        if origin == "-" {
            return Ok(ScenarioSource::in_dir(
                "stdin",
                &origin,
                read_stdin()?,
                current_dir,
            ));
        }
        if let Some(preset) = origin.strip_prefix("preset:") {
            let text = starter_scenario(find_preset(preset)?);
            return Ok(ScenarioSource::in_dir(
                preset,
                &origin,
                text.into(),
                current_dir,
            ));
        }

        let bytes =
            input::read(path, SCENARIO_BYTES as u64).map_err(|error| read_error(path, &error))?;
        let name = escape(&path.file_stem().unwrap_or_default().to_string_lossy());
        let dir = path.parent().unwrap_or(current_dir);
        Ok(ScenarioSource::in_dir(&name, &origin, bytes, dir))
    }

    /// Creates a source from the scenario text and input files saved in a results directory.
    pub(crate) fn from_results(
        name: &str,
        text: &str,
        dir: &Path,
        stored_inputs: Vec<ScenarioInput>,
    ) -> ScenarioSource {
        ScenarioSource {
            stored_inputs,
            ..ScenarioSource::in_dir(name, name, text.into(), dir)
        }
    }

    /// Creates a self-contained source that can open only `files`.
    pub(crate) fn with_files(
        name: &str,
        origin: &str,
        bytes: Vec<u8>,
        files: Vec<InputFile>,
    ) -> ScenarioSource {
        let by_name = files.into_iter().map(|file| (file.name.clone(), file));
        ScenarioSource {
            name: name.to_owned(),
            origin: origin.to_owned(),
            bytes,
            base_dir: None,
            stored_inputs: Vec::new(),
            file_cache: Mutex::new(by_name.collect()),
            io_failure: IoFailureFlag::default(),
        }
    }

    fn in_dir(name: &str, origin: &str, bytes: Vec<u8>, dir: &Path) -> ScenarioSource {
        ScenarioSource {
            base_dir: Some(dir.to_owned()),
            ..ScenarioSource::with_files(name, origin, bytes, Vec::new())
        }
    }

    /// Adds an in-memory file that the scenario can reference as `name`.
    pub fn add_file(&mut self, name: String, text: String) {
        self.stored_inputs.push(ScenarioInput {
            variant: None,
            name,
            content: InputContent::Text(text),
        });
    }

    /// Returns the scenario's name and unparsed text.
    pub fn name_and_text(&self) -> (&str, String) {
        let text = String::from_utf8_lossy(&self.bytes);
        (&self.name, text.into_owned())
    }

    /// Opens a file referenced by the scenario. Prefers a stored input, and otherwise resolves
    /// `name` against the scenario's directory. Returns a user-facing message on failure.
    pub(crate) fn open_file(&self, name: &str) -> Result<SourceFile, String> {
        let mut cache = self.lock_file_cache();
        if let Some(file) = cache.get(name) {
            return Ok(file.content.clone());
        }
        let Some(dir) = &self.base_dir else {
            return Err("it is not stored with the trials".to_owned());
        };

        let stored = self.stored_inputs.iter().find(|input| input.name == name);
        let stored = stored.map(|input| &input.content);
        let path = match stored {
            Some(InputContent::File { path, .. }) => PathBuf::from(path),
            _ => dir.join(name),
        };
        let content = match stored {
            Some(stored) => open_input(stored, &self.io_failure)?,
            None => input::open_source(&path, &self.io_failure)?,
        };

        cache.insert(name.to_owned(), InputFile::new(name, path, content.clone()));
        Ok(content)
    }

    /// Loads the scenario and returns the files it references, keyed by name.
    ///
    /// An invalid scenario may point at private files by mistake, so if loading fails, this returns
    /// only scenario files.
    pub fn referenced_files(&self) -> BTreeMap<String, SourceFile> {
        let open = |name: &str| self.open_file(name);
        let is_valid = load(&self.origin, &self.bytes, &[], &open).is_ok();

        self.opened_files()
            .into_iter()
            .filter(|file| is_valid || is_scenario_file(&file.name))
            .map(|file| (file.name, file.content))
            .collect()
    }

    /// Returns every file opened so far, including other scenario files.
    pub(crate) fn opened_files(&self) -> Vec<InputFile> {
        self.lock_file_cache().values().cloned().collect()
    }

    pub(super) fn is_in_current_dir(&self) -> bool {
        self.base_dir.as_deref() == Some(Path::new(""))
    }

    pub(super) fn has_io_failure(&self) -> bool {
        self.io_failure.is_set()
    }

    fn lock_file_cache(&self) -> MutexGuard<'_, BTreeMap<String, InputFile>> {
        self.file_cache
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

/// Looks up a preset by name. If none matches, the error suggests similar names.
pub(crate) fn find_preset(name: &str) -> Result<&'static Preset, CliError> {
    preset_named(name).ok_or_else(|| {
        CliError::user(format!("unknown preset `{}`", name.escape_debug()))
            .with_help(suggest_preset(name))
    })
}

fn read_error(path: &Path, error: &io::Error) -> CliError {
    let action = format!("cannot read the scenario {}", display_path(path));
    if input::is_io_failure(error) {
        return CliError::io(action, error);
    }

    let user_error = CliError::user(format!("{action}: {error}"));
    if error.kind() == ErrorKind::InvalidInput {
        return user_error.with_help("to read from a pipe, use `-` and standard input");
    }

    let is_preset_name = presets()
        .iter()
        .any(|preset| Path::new(preset.name) == path);
    if is_preset_name {
        let name = path.display();
        return user_error.with_help(format!(
            "for an example with this preset, use preset:{name}"
        ));
    }
    user_error
}

fn read_stdin() -> Result<Vec<u8>, CliError> {
    // Read one byte past the limit so the parser can detect and report oversized input.
    let mut bytes = Vec::new();
    input::stdin()
        .take(SCENARIO_BYTES as u64 + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| CliError::io("reading standard input", &error))?;
    Ok(bytes)
}
