//! The commands that simulate and explain. They read files and the environment, write the results
//! folder and set exit codes.
//!
//! [`args`] defines the command line. `new`, `check`, `run`, `why`, `report`, `history`
//! and `list` are the commands. They share [`source`], which loads scenarios, [`folder`], which
//! writes results, [`output`] and [`signals`].

pub mod args;
mod check;
mod escape;
pub mod execution;
pub mod failure;
pub mod folder;
pub mod history;
mod hosts;
pub mod input;
mod list;
mod new;
pub mod output;
pub mod progress;
mod report;
mod run;
pub mod signals;
pub mod source;
pub mod terminal;
#[cfg(test)]
mod tests;
mod why;

use std::process::ExitCode;

pub use args::time;
pub use args::{Command, ScenarioArgs};
pub use edgelag_memory::allocated;
pub use execution::{cores, on_threads};
pub use failure::CliError;
pub use hosts::Hosts;
pub use output::print_bytes;
pub use run::JournalHeader;
pub use signals::handle_limits;
pub use terminal::write_message;

impl Command {
    /// Runs the command and returns its exit code.
    ///
    /// # Errors
    /// The input is wrong, or a file cannot be read or written.
    pub fn run(&self) -> Result<ExitCode, CliError> {
        let succeeded = |()| ExitCode::SUCCESS;
        match self {
            Command::New(args) => new::new(args).map(succeeded),
            Command::Check(args) => check::check(args).map(succeeded),
            Command::Run(args) => run::run(args),
            Command::Worker(args) => run::worker::worker(args),
            Command::Why(args) => why::why(args),
            Command::Report(args) => report::report(args),
            Command::History(command) => history::history(command).map(succeeded),
            Command::List(command) => list::list(command).map(succeeded),
        }
    }
}
