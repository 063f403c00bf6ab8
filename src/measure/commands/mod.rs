//! The commands that connect a scenario with a real store.

mod calibrate;
mod files;
mod probe;
mod validate;

use std::process::ExitCode;

use edgelag_cli::CliError;

use crate::args::MeasureCommand;

impl MeasureCommand {
    /// Runs the command and returns its exit code.
    ///
    /// # Errors
    /// The input is invalid, or a file cannot be read or written.
    pub fn run(&self) -> Result<ExitCode, CliError> {
        match self {
            MeasureCommand::Probe(args) => probe::probe(args),
            MeasureCommand::Calibrate(args) => {
                calibrate::calibrate(args).map(|()| ExitCode::SUCCESS)
            }
            MeasureCommand::Validate(args) => validate::validate(args),
        }
    }
}
