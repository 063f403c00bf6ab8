//! The `--force` flag, shared by commands that write a single file.

use std::path::Path;

use clap::Args as ClapArgs;

use crate::failure::CliError;
use crate::results_dir::{ForeignFiles, OutputFile};

#[derive(Debug, ClapArgs)]
pub struct ForceArg {
    /// Replace the output file if it exists, unless it is an input
    #[arg(long, hide_short_help = true)]
    force: bool,
}

impl ForceArg {
    /// Validates `path` as an output file. Call this before any expensive work, so that a bad path
    /// fails fast.
    ///
    /// # Errors
    /// Fails if `path` is one of the command's inputs or isn't writable, or if writing would
    /// replace an existing file without `--force`.
    pub fn claim(&self, path: &Path) -> Result<OutputFile, CliError> {
        OutputFile::claim(path, ForeignFiles::from_force(self.force))
    }

    /// Calls [`claim`](Self::claim) if the user supplied a path.
    ///
    /// # Errors
    /// Returns any error from [`claim`](Self::claim).
    pub fn claim_if_given(&self, path: Option<&Path>) -> Result<Option<OutputFile>, CliError> {
        path.map(|path| self.claim(path)).transpose()
    }
}
