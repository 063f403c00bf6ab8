//! The command-line arguments. Their doc comments are the help texts.

mod calibrate;
mod history;
mod list;
mod output;
mod probe;
mod run;
mod scenario;
mod shard;
mod validate;

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum, ValueHint};

pub use calibrate::CalibrateArgs;
pub use history::{ExportArgs, HistoryCommand, TrialArgs, VerifyArgs, VerifyFormat, WriteEndArg};
pub use list::ListCommand;
pub use output::{OutputArgs, ResultFormat};
pub use probe::ProbeArgs;
pub use run::{CheckArgs, ReportArgs, RunArgs};
pub use scenario::{CasesArgs, ExecutionArgs, OverrideArgs, ScenarioArgs};
pub use shard::{Shard, ShardArg};
pub use validate::{CardFormat, ValidateArgs};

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
    /// Repeats one trial and selects stale reads: the most overdue one, a typical one, and one for
    /// each other cause. --location, --key, --namespace and --at select others. For each read it
    /// reports the missed write, the version that each cache and replica held, and whether the read
    /// is fresh when one setting is changed. Writes why.csv and a space-time diagram of each read
    /// (why-1.svg, ...) into the results folder.
    Why(WhyArgs),
    /// Combine shards or saved trials into results; recreate the page
    ///
    /// Folders with saved trials, of `run --shard` or of an interrupted run, give the files and the
    /// answer of `run`. For a folder with finished results, report.html is made again from run.json.
    #[command(after_help = run::REPORT_HELP)]
    Report(ReportArgs),
    /// Measure how stale the reads of a real store are
    ///
    /// Writes to a new key with one command of yours and reads it with another, at the rates that
    /// you set. Prints the share of stale reads and the time until a write is visible.
    #[command(after_help = probe::PROBE_EXAMPLES)]
    Probe(ProbeArgs),
    /// Turn your own measurements into a part of a scenario
    ///
    /// Recognises each file by its content. Writes round trips, service times, arrival rates, and
    /// the popularity and sizes of keys, as far as the files contain them. Comments say what is
    /// missing, and what would make the numbers misleading.
    #[command(after_help = calibrate::CALIBRATE_EXAMPLES)]
    Calibrate(CalibrateArgs),
    /// Compare what a scenario predicts with what you measured
    ///
    /// Runs the scenario and puts its latencies, hit ratios and shares of stale reads beside yours,
    /// with the intervals of both. If they differ, it names what explains the difference. The exit
    /// code is 1 if the simulation does not fit, and 3 if more samples are needed.
    #[command(after_help = validate::VALIDATE_EXAMPLES)]
    Validate(ValidateArgs),
    /// Check single operations for guarantees, or export them
    #[command(subcommand)]
    History(HistoryCommand),
    /// Show the built-in presets, prices, places or metrics
    #[command(subcommand)]
    List(ListCommand),
}

#[derive(Debug, ClapArgs)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a flag of the command line"
)]
pub struct WhyArgs {
    /// A results folder, a scenario file, `preset:NAME`, or `-` for standard input
    #[arg(value_name = "DIR|SCENARIO", value_hint = ValueHint::AnyPath)]
    pub source: PathBuf,
    #[command(flatten)]
    pub edits: OverrideArgs,
    /// Case of a sweep or variant of a comparison [default: the first with stale reads]
    #[arg(long, value_name = "LABEL")]
    pub case: Option<String>,
    /// Number of the trial; the first one is 0
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub trial: u32,
    /// Only reads of this namespace
    #[arg(long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Only reads from this location
    #[arg(long, value_name = "NAME")]
    pub location: Option<String>,
    /// Only reads of this key: its name in a trace, or its number, from 0
    #[arg(long, value_name = "KEY", allow_hyphen_values = true)]
    pub key: Option<String>,
    /// Start time of the read, in the trial (`322.5s`) or as written in the trace; if no read
    /// started then, the nearest stale one is explained
    #[arg(long, value_name = "TIME")]
    pub at: Option<String>,
    /// Select one typical stale read for each cause
    #[arg(long, conflicts_with = "at")]
    pub each_cause: bool,
    /// Number of reads to explain: the most overdue one, a typical one, and one for each other
    /// cause [default: 1, or all with --each-cause]
    #[arg(
        long,
        value_name = "N",
        conflicts_with = "at",
        value_parser = clap::value_parser!(u32).range(1..)
    )]
    pub count: Option<u32>,
    /// Test all remedies, even if this takes much longer than a run
    #[arg(long)]
    pub all_remedies: bool,
    /// Output folder for why.csv and the diagrams [default: DIR, or results/SCENARIO]
    #[arg(short, long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Write into a folder that contains other files; replace only files with the same names
    #[arg(long)]
    pub force: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Human)]
    pub format: Format,
    /// Hide the progress bar
    #[arg(long)]
    pub no_progress: bool,
    /// Print no explanation and no progress
    #[arg(short, long)]
    pub quiet: bool,
}

#[derive(Debug, ClapArgs)]
pub struct NewArgs {
    /// File to write [default: standard output]
    #[arg(value_hint = ValueHint::FilePath)]
    pub(super) file: Option<PathBuf>,
    /// Run the workload on this preset, such as workers-kv [default: a small store in the file]
    #[arg(long, value_name = "SYSTEM")]
    pub(super) on: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Format {
    /// The explanations as text
    Human,
    /// The explanations as JSON
    Json,
}
