//! Loads a results directory's manifest and explains failures to the user.

use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::Path;

use serde_json::Value;
use thiserror::Error;

use super::directory::Directory;
use crate::failure::CliError;
use crate::output::display_path;

/// The manifest's file name. Its presence marks a results directory.
pub(crate) const MANIFEST: &str = "run.json";

/// A parsed manifest that has an `edgelag` version field but is otherwise unvalidated.
pub(crate) struct ManifestFile {
    pub(crate) bytes: Vec<u8>,
    pub(crate) json: Value,
}

/// An error loading a manifest.
#[derive(Debug, Error)]
pub(crate) enum ManifestError {
    #[error("{MANIFEST} is missing")]
    Missing,
    #[error("{MANIFEST}: {0}")]
    Malformed(serde_json::Error),
    /// The file is valid JSON but was not written by edgelag.
    #[error("{MANIFEST}: the edgelag version is missing")]
    Foreign,
    #[error(transparent)]
    Io(io::Error),
}

impl ManifestFile {
    pub(crate) fn read(directory: &Directory) -> Result<ManifestFile, ManifestError> {
        let bytes = directory
            .read(MANIFEST)
            .map_err(|error| match error.kind() {
                ErrorKind::NotFound => ManifestError::Missing,
                _ => ManifestError::Io(error),
            })?;

        let json: Value = serde_json::from_slice(&bytes).map_err(ManifestError::Malformed)?;
        if json.get("edgelag").is_none() {
            return Err(ManifestError::Foreign);
        }
        Ok(ManifestFile { bytes, json })
    }
}

impl ManifestError {
    /// Converts this into a user-facing error for a command that expected results in `dir`. `help`
    /// suggests what to pass instead.
    pub(crate) fn into_cli_error(self, dir: &Path, help: &str) -> CliError {
        match self {
            ManifestError::Io(error) => CliError::on_path("reading", dir.join(MANIFEST))(error),
            reason => not_results_dir(dir, reason, help),
        }
    }
}

/// Builds the error reporting that `path` is not a results directory.
pub(crate) fn not_results_dir(path: &Path, reason: impl Display, help: &str) -> CliError {
    CliError::user(format!(
        "{} is not an edgelag results folder: {reason}",
        display_path(path)
    ))
    .with_help(help)
}
