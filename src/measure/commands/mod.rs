//! The commands that connect a scenario with a real store.

mod calibrate;
mod files;
mod probe;
mod validate;

use std::process::ExitCode;

use edgelag_cli::CliError;

use crate::args::Command;

impl Command {
    /// Runs the command and returns its exit code.
    ///
    /// # Errors
    /// The input is invalid, or a file cannot be read or written.
    pub fn run(&self) -> Result<ExitCode, CliError> {
        match self {
            Command::Probe(args) => probe::probe(args),
            Command::Calibrate(args) => calibrate::calibrate(args).map(|()| ExitCode::SUCCESS),
            Command::Validate(args) => validate::validate(args),
        }
    }
}
