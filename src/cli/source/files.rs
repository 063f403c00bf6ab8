//! Saves a scenario's input files with its results, so `why` still works after the originals are
//! gone. Large files are recorded by path and hash instead of being embedded.

use std::io;
use std::path::{Path, PathBuf};

use edgelag_base::SourceFile;
use edgelag_report::{InputContent, ScenarioInput};

use crate::failure::CliError;
use crate::input::{self, IoFailureFlag};
use crate::output::display_path;

/// A file referenced by a scenario, such as a trace.
#[derive(Clone, Debug)]
pub struct InputFile {
    /// The variant that references this file. Set only when comparing multiple scenarios.
    variant: Option<String>,
    /// The file name as written in the scenario.
    pub name: String,
    pub(crate) path: PathBuf,
    pub content: SourceFile,
}

impl InputFile {
    pub(crate) fn new(name: &str, path: PathBuf, content: SourceFile) -> InputFile {
        InputFile {
            variant: None,
            name: name.to_owned(),
            path,
            content,
        }
    }

    pub(super) fn with_variant(self, variant: &str) -> InputFile {
        InputFile {
            variant: Some(variant.to_owned()),
            ..self
        }
    }

    pub(crate) fn read_error(&self, error: &io::Error) -> CliError {
        CliError::user(format!("cannot read {}: {error}", display_path(&self.path)))
    }

    /// Builds this file's `run.json` record.
    pub(super) fn to_manifest_entry(&self) -> Result<ScenarioInput, CliError> {
        let content = InputContent::new(&self.path.display().to_string(), &self.content)
            .map_err(|error| self.read_error(&error))?;
        Ok(ScenarioInput {
            variant: self.variant.clone(),
            name: self.name.clone(),
            content,
        })
    }
}

/// Opens an input file recorded in `run.json`. Fails with a user-facing message if the file isn't
/// embedded and the original is unreadable or has changed.
pub(super) fn open_input(
    content: &InputContent,
    io_failure: &IoFailureFlag,
) -> Result<SourceFile, String> {
    let path = match content {
        InputContent::Text(text) => return Ok(text.as_str().into()),
        InputContent::File { path, .. } => Path::new(path),
    };

    let path_text = display_path(path);
    let file = input::open_source(path, io_failure)
        .map_err(|reason| format!("{path_text}: {reason}; it is too large for run.json"))?;
    if !content.matches(&file).map_err(|error| error.to_string())? {
        return Err(format!("{path_text} has changed since the run"));
    }
    Ok(file)
}
