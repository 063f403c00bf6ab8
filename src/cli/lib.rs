//! Implements the core `edgelag` subcommands: `new`, `check`, `run`, `why`, `report`, `history`,
//! and `list`. This crate does the simulator's I/O: it reads files and the environment, writes the
//! results directory, and picks the exit code.
//!
//! Start reading at `CoreCommand::run`, which dispatches to one module per subcommand. The main
//! types are:
//!
//! - `CoreCommand`, the parsed command line, defined in [`args`].
//! - `LoadedScenario`, a scenario that [`source`] has read and validated.
//! - `ResultsDir`, which writes result files (see [`results_dir`]).
//! - `CliError`, a user-facing error that maps to an exit code.
//!
//! Subcommands print through [`output`] and shut down gracefully through [`signals`].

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
    /// Runs the subcommand and returns its exit code.
    ///
    /// # Errors
    /// Fails on invalid input or an I/O error.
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
