//! The commands that simulate and explain. They read files and the environment, write the results
//! folder and set exit codes.
//!
//! [`args`] defines the command line. `new`, `check`, `run`, `why`, `report`, `history`
//! and `list` are the commands. They share [`source`], which loads scenarios, [`results_dir`], which
//! writes results, [`output`] and [`signals`].

pub mod args;
mod check;
mod escape;
pub mod execution;
pub mod failure;
pub mod history;
mod hosts;
pub mod input;
mod list;
mod new;
pub mod output;
pub mod progress;
mod report;
pub mod results_dir;
mod run;
pub mod signals;
pub mod source;
pub mod terminal;
#[cfg(test)]
mod tests;
mod why;

use std::process::ExitCode;

pub use args::parse_duration;
pub use args::{CoreCommand, ScenarioArgs};
pub use edgelag_memory::allocated;
pub use execution::{cores, with_thread_pool};
pub use failure::CliError;
pub use hosts::AllowedHosts;
pub use output::print_bytes;
pub use run::JournalHeader;
pub use signals::handle_limits;
pub use terminal::write_message;

impl CoreCommand {
    /// Runs the command and returns its exit code.
    ///
    /// # Errors
    /// The input is wrong, or a file cannot be read or written.
    pub fn run(&self) -> Result<ExitCode, CliError> {
        let succeeded = |()| ExitCode::SUCCESS;
        match self {
            CoreCommand::New(args) => new::new(args).map(succeeded),
            CoreCommand::Check(args) => check::check(args).map(succeeded),
            CoreCommand::Run(args) => run::run(args),
            CoreCommand::Worker(args) => run::worker::worker(args),
            CoreCommand::Why(args) => why::why(args),
            CoreCommand::Report(args) => report::report(args),
            CoreCommand::History(command) => history::history(command).map(succeeded),
            CoreCommand::List(command) => list::list(command).map(succeeded),
        }
    }
}
