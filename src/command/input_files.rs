//! The files that a scenario names. They are stored with its results, so that `why` and `merge`
//! work without the originals. Large files are not copied: only their path and hash are stored.

use std::path::{Path, PathBuf};

use super::failure::CliError;
use super::input;
use super::output::display_path;
use edgelag_core::base::SourceFile;
use edgelag_experiment::StoredFile;
use edgelag_report::{InputContent, ScenarioInput};

/// A file that a scenario names, with its path.
#[derive(Clone, Debug)]
pub struct InputFile {
    /// The scenario that names it, if several are compared.
    pub(super) variant: Option<String>,
    pub name: String,
    pub(super) path: PathBuf,
    pub content: SourceFile,
}

impl InputFile {
    fn read_error(&self, reason: &str) -> CliError {
        CliError::user(format!(
            "cannot read {}: {reason}",
            display_path(&self.path)
        ))
    }

    /// What `run.json` stores of the file.
    pub(super) fn for_manifest(&self) -> Result<ScenarioInput, CliError> {
        let content = InputContent::of(&self.path.display().to_string(), &self.content);
        let content = content.map_err(|error| self.read_error(&error.to_string()))?;
        Ok(ScenarioInput {
            variant: self.variant.clone(),
            name: self.name.clone(),
            content,
        })
    }

    /// What a shard stores of the file.
    pub(super) fn for_shard(&self) -> Result<(String, StoredFile), CliError> {
        let read_error = |error: std::io::Error| self.read_error(&error.to_string());
        let path = self.path.display().to_string();
        let stored = match self.content.read_if_within_limit().map_err(read_error)? {
            Some(content) => StoredFile::Whole { path, content },
            None => StoredFile::Elsewhere {
                path,
                hash: self.content.sha256().map_err(read_error)?,
            },
        };
        Ok((self.name.clone(), stored))
    }

    /// Opens a file that was stored with a shard, or the original file if it has not changed.
    pub(super) fn of_shard((name, stored): &(String, StoredFile)) -> Result<InputFile, CliError> {
        let file = |path: &str, content| {
            let (variant, name, path) = (None, name.clone(), PathBuf::from(path));
            InputFile {
                variant,
                name,
                path,
                content,
            }
        };
        let (path, expected) = match stored {
            StoredFile::Whole { path, content } => return Ok(file(path, content.clone().into())),
            StoredFile::Elsewhere { path, hash } => (path, hash),
        };
        let user_error = |problem: String| {
            let help = "the file is too large to be stored with the shards: merge on the machine \
                        that ran them, or copy it to this path";
            CliError::user(format!("{problem}\n  = help: {help}"))
        };
        let shown = display_path(Path::new(path));
        let read_error = |reason: String| user_error(format!("cannot read {shown}: {reason}"));
        let content = input::open_source(Path::new(path), &input::IoFailureFlag::default());
        let content = content.map_err(read_error)?;
        let hash = content
            .sha256()
            .map_err(|error| read_error(error.to_string()))?;
        if hash == *expected {
            Ok(file(path, content))
        } else {
            Err(user_error(format!(
                "{shown} has changed since the shards were run"
            )))
        }
    }
}

/// Opens a file that is described in `run.json`. The error is a reason to show to the user.
pub(super) fn open_input(
    content: &InputContent,
    io_failure: &input::IoFailureFlag,
) -> Result<SourceFile, String> {
    let path = match content {
        InputContent::Text(text) => return Ok(text.as_str().into()),
        InputContent::File { path, .. } => Path::new(path),
    };
    let file = input::open_source(path, io_failure).map_err(|reason| {
        format!(
            "{}: {reason}; it is too large for run.json",
            display_path(path)
        )
    })?;
    if content.matches(&file).map_err(|error| error.to_string())? {
        Ok(file)
    } else {
        Err(format!("{} has changed since the run", display_path(path)))
    }
}
