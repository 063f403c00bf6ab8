//! Reads the manifest of a results folder, and says why a folder has none.

use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::Path;

use serde_json::Value;
use thiserror::Error;

use super::directory::Directory;
use crate::failure::CliError;
use crate::output::display_path;

/// The name of the manifest; a folder that contains it is a results folder.
pub(crate) const MANIFEST: &str = "run.json";

/// A manifest that names a version of edgelag. Nothing else in it has been checked.
pub(crate) struct ManifestFile {
    pub(crate) bytes: Vec<u8>,
    pub(crate) json: Value,
}

/// Why a folder has no manifest that can be read.
#[derive(Debug, Error)]
pub(crate) enum ManifestError {
    #[error("{MANIFEST} is missing")]
    Missing,
    #[error("{MANIFEST}: {0}")]
    Malformed(serde_json::Error),
    /// Another program has written the file.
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
    /// The error of a command that needs results in `folder`; `help` says what to give it instead.
    pub(crate) fn into_cli_error(self, dir: &Path, help: &str) -> CliError {
        match self {
            ManifestError::Io(error) => CliError::on_path("reading", dir.join(MANIFEST))(error),
            reason => not_results_dir(dir, reason, help),
        }
    }
}

/// The error for a path that was given as a results folder.
pub(crate) fn not_results_dir(path: &Path, reason: impl Display, help: &str) -> CliError {
    CliError::user(format!(
        "{} is not an edgelag results folder: {reason}",
        display_path(path)
    ))
    .with_help(help)
}
