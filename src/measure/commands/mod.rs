//! Subcommands for measuring a real store and for calibrating and validating scenarios against it.

mod calibrate;
mod files;
mod probe;
mod validate;

use std::process::ExitCode;

use edgelag_cli::CliError;

use crate::args::MeasureCommand;

impl MeasureCommand {
    /// Runs the subcommand and returns its exit code.
    ///
    /// # Errors
    /// Fails on invalid input, if a file can't be read or written, or if the probe or simulation
    /// can't run.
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
