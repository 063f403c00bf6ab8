//! The commands that simulate and explain. They read files and the environment, write the results
//! folder and set exit codes.

pub mod args;
mod calibrate;
mod check;
mod escape;
mod execution;
mod export;
pub mod failure;
pub mod folder;
mod hosts;
pub mod input;
pub mod input_files;
mod metrics;
mod new;
pub mod output;
mod pilot;
mod places;
mod presets;
mod prices;
mod probe;
mod progress;
mod report;
mod rerun;
mod run;
pub mod signals;
pub mod source;
mod stdout;
mod sweep;
pub mod terminal;
#[cfg(test)]
mod tests;
mod until;
mod validate;
mod verify;
pub mod why;
mod writer;

use std::process::ExitCode;

use args::{ExportCommand, PresetsCommand, PricesCommand, SchemaSubject};

pub use args::{Command, ScenarioArgs};
pub use edgelag_memory::allocated;
pub use execution::{cores, on_threads};
pub use failure::CliError;
pub use hosts::Hosts;
pub use output::print_bytes;
pub use signals::handle_limits;
pub use terminal::write_message;
pub use why::time;

impl Command {
    /// Runs the command and returns its exit code.
    ///
    /// # Errors
    /// The input is wrong, or a file cannot be read or written.
    pub fn run(&self) -> Result<ExitCode, CliError> {
        match self {
            Command::Run(run) => return run::run(run),
            Command::Compare(compare) => return run::compare(compare),
            Command::Sweep(args) => return sweep::sweep(args),
            Command::Solve(args) => return sweep::solve(args),
            Command::Merge(args) => return sweep::merge(args),
            Command::Worker(args) => return sweep::worker(args),
            Command::Why(args) => return why::why(args),
            Command::Probe(args) => return probe::probe(args),
            Command::Validate(args) => return validate::validate(args),
            Command::Verify(args) => return verify::verify(args),
            Command::Check(check) => check::check(check)?,
            Command::Report(args) => report::report(args)?,
            Command::Export {
                command: ExportCommand::History(args),
            } => export::history(args)?,
            Command::New(new) => new::new(new)?,
            Command::Calibrate(args) => calibrate::calibrate(args)?,
            Command::Presets(presets) => match &presets.command {
                None => presets::list()?,
                Some(PresetsCommand::Show { name }) => presets::show(name)?,
            },
            Command::Prices(prices) => match &prices.command {
                None => prices::list()?,
                Some(PricesCommand::Show { name }) => prices::show(name)?,
            },
            Command::Places { filter } => places::list(filter.as_deref())?,
            Command::Metrics => metrics::list()?,
            Command::Schema { subject } => output::print_json(match subject {
                SchemaSubject::Scenario => edgelag_scenario::SCHEMA,
                SchemaSubject::Results => edgelag_api::RESULTS_SCHEMA,
            })?,
        }
        Ok(ExitCode::SUCCESS)
    }
}
