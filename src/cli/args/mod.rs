//! Defines the command-line interface. clap turns the doc comments on arguments and subcommands
//! into `--help` text.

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
pub use time::parse_duration;
pub use time::{TimeError, parse_interval};
pub use why::WhyArgs;
pub(crate) use why::WhyFormat;

#[derive(Debug, Subcommand)]
pub enum CoreCommand {
    /// Create a starter scenario
    New(NewArgs),
    /// Validate a scenario and show what it would run
    Check(CheckArgs),
    /// Run a scenario, compare systems, and check thresholds
    ///
    /// Runs every combination of system, variant, and parameter value with the same random numbers.
    /// Rerun an interrupted command to resume it.
    #[command(after_help = run::RUN_HELP)]
    Run(Box<RunArgs>),
    /// Run trials for `--executor`
    #[command(hide = true)]
    Worker(ExecutionArgs),
    /// Explain a stale read and compare fixes
    ///
    /// Shows the write that a typical stale read missed, and the version in each cache and replica.
    /// Use --location, --key, --namespace, or --at to select other reads. Writes why.csv and one
    /// chart per read (why-1.svg, ...) to the results directory.
    ///
    /// If flows fail, explains a typical failed flow instead, unless an option selects reads.
    ///
    /// Then compares possible fixes, tuning their TTLs and delays to pass the failing threshold.
    Why(WhyArgs),
    /// Merge shards or saved trials, or rebuild the HTML report
    ///
    /// Produces the same output as `run` from the trials of a sharded or interrupted run. For a
    /// finished run, rebuilds report.html from run.json, and with --png, draws its charts.
    #[command(after_help = run::REPORT_HELP)]
    Report(ReportArgs),
    /// Export a trial's operations
    #[command(subcommand)]
    History(HistoryCommand),
    /// List the built-in presets, prices, locations, or metrics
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
    /// Preset to use as the data store
    #[arg(long, value_name = "SYSTEM", default_value = "workers-kv")]
    pub(super) on: String,
}
