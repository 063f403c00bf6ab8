//! The flag `--force` of commands that write a single file.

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
    /// Checks that the command may and can write a file. Call it before the work.
    ///
    /// # Errors
    /// The file is an input, it exists and `--force` is missing, or its folder cannot be written.
    pub fn claim(&self, path: &Path) -> Result<OutputFile, CliError> {
        OutputFile::claim(path, ForeignFiles::from_force(self.force))
    }

    /// Like [`claim`](Self::claim), for a file that is optional.
    ///
    /// # Errors
    /// As [`claim`](Self::claim).
    pub fn claim_if_given(&self, path: Option<&Path>) -> Result<Option<OutputFile>, CliError> {
        path.map(|path| self.claim(path)).transpose()
    }
}
