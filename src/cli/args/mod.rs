//! The command-line arguments. Their doc comments are the help texts.

mod force;
mod history;
mod list;
mod output;
mod run;
mod scenario;
mod shard;
mod time;
mod why;

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueHint};

pub use force::ForceArg;
pub(crate) use history::WriteEndArg;
pub use history::{ExportArgs, HistoryCommand, TrialArgs};
pub use list::ListCommand;
pub(crate) use output::{OutputArgs, ResultFormat};
pub use run::{CheckArgs, ReportArgs, RunArgs};
pub(crate) use scenario::CasesArgs;
pub use scenario::{ExecutionArgs, OverrideArgs, ScenarioArgs};
pub use shard::Shard;
pub(crate) use shard::ShardArg;
pub use time::time;
pub use time::{TimeError, interval};
pub(crate) use why::Format;
pub use why::WhyArgs;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Write a commented scenario to start from
    New(NewArgs),
    /// Validate a scenario and show what it would run
    Check(CheckArgs),
    /// Simulate a scenario, compare systems or settings, check goals
    ///
    /// The scenario and the options say how many cases there are: one, or one for each system,
    /// variant and value. The n-th trials of all cases use the same random numbers. Finished trials
    /// are saved in the results folder, so the same command resumes an interrupted run.
    #[command(after_help = run::RUN_HELP)]
    Run(Box<RunArgs>),
    /// Run trials for `--executor`
    #[command(hide = true)]
    Worker(ExecutionArgs),
    /// Explain stale reads: their cause, and what prevents them
    ///
    /// Explains the most overdue stale read of one trial: the missed write, and the version
    /// that each cache and replica held. --location, --key, --namespace and --at select others.
    /// Writes why.csv and a chart of each read (why-1.svg, ...) into the results folder.
    ///
    /// If flows break, explains a typical broken flow instead, unless an option selects reads.
    ///
    /// Then compares possible fixes, and solves their TTLs and waits for the threshold that fails.
    Why(WhyArgs),
    /// Combine shards or saved trials into results; recreate the page
    ///
    /// Folders with saved trials, of `run --shard` or of an interrupted run, give the files and the
    /// answer of `run`. For a folder with finished results, report.html is made again from
    /// run.json.
    #[command(after_help = run::REPORT_HELP)]
    Report(ReportArgs),
    /// Export the operations of one trial
    #[command(subcommand)]
    History(HistoryCommand),
    /// Show the built-in presets, prices, places or metrics
    #[command(subcommand)]
    List(ListCommand),
}

#[derive(Debug, ClapArgs)]
pub struct NewArgs {
    /// File to write [default: standard output]
    #[arg(value_hint = ValueHint::FilePath)]
    pub(super) file: Option<PathBuf>,
    #[command(flatten)]
    pub(super) force: ForceArg,
    /// The preset that stores the data
    #[arg(long, value_name = "SYSTEM", default_value = "workers-kv")]
    pub(super) on: String,
}
