//! The command-line arguments. Their doc comments are the help texts.

#![allow(
    rustdoc::broken_intra_doc_links,
    reason = "`[sweep]` is a table of scenarios"
)]

mod calibrate;
mod export;
mod output;
mod planning;
mod probe;
mod validate;
mod verify;

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args as ClapArgs, Subcommand, ValueEnum, ValueHint};

pub use calibrate::CalibrateArgs;
use edgelag_world::Execution;
pub use export::{ExportCommand, HistoryArgs, TrialArgs, WriteEndArg};
pub use output::{OutputArgs, ResultFormat, UntilArg};
pub use planning::{MergeArgs, RunnerArgs, Shard, SolveArgs, SweepArgs};
pub use probe::ProbeArgs;
pub use validate::{CardFormat, ValidateArgs};
pub use verify::{VerifyArgs, VerifyFormat};

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a scenario and write its results
    Run(RunArgs),
    /// Compare scenarios, or the variants of one scenario, and report significant differences
    ///
    /// Compares each variant with the first one. Variants are scenario files, presets, or the
    /// [variant.NAME] tables of one file. Such a table contains changes to the scenario; its key
    /// `extends` names another scenario to start from. The n-th trials of all variants use the same
    /// random numbers, so differences are computed trial by trial.
    Compare(CompareArgs),
    /// Run all combinations of the values in [sweep]
    ///
    /// The [sweep] table of the scenario lists values by dotted key, or gives a range: { from =
    /// "10/s", to = "1000/s", steps = 7, scale = "log" }. Finished trials are saved in the results
    /// folder; rerun the command to resume an interrupted sweep. Writes the files of `run`,
    /// sweep.csv and sweep.svg. --shard runs a part of the trials, so that several machines can
    /// share a sweep; `edgelag merge` combines the parts.
    #[command(after_long_help = planning::SWEEP_EXAMPLES)]
    Sweep(SweepArgs),
    /// Combine the shards of a sweep into one set of results
    #[command(after_long_help = planning::MERGE_EXAMPLES)]
    Merge(MergeArgs),
    /// Find the best point of a sweep that meets all goals
    ///
    /// The scenario names the figure to minimise or maximise, e.g. minimise =
    /// 'latency{op="read"}.p99'. Starts with a few trials of every point, all with the same random
    /// numbers. Points that fail a goal or are significantly worse than a point that meets all
    /// goals get no more trials. Writes the files of `run`. Finished
    /// trials are saved; rerun the command to resume.
    #[command(after_long_help = planning::SOLVE_EXAMPLES)]
    Solve(SolveArgs),
    /// Run trials for `--executor`
    #[command(hide = true)]
    Worker(ExecutionArgs),
    /// Validate a scenario and show what it would run
    Check(CheckArgs),
    /// Recreate report.html from run.json in a results folder
    ///
    /// `run` and `compare` write report.html themselves. It is one file that works in any browser
    /// without a network connection. It shows the answer, a map, charts and the details of
    /// `--verbose`.
    Report(ReportArgs),
    /// Explain individual stale reads: the cause, and changes that prevent them
    ///
    /// Repeats one trial and selects stale reads: the most overdue one, a typical one, and one for
    /// each other cause. --location, --key, --namespace and --at select others. For each read it
    /// reports the missed write, the version that each cache and replica held, and whether the read
    /// is fresh when one setting is changed. Writes why.csv and a space-time diagram of each read
    /// (why-1.svg, ...) into the results folder.
    Why(WhyArgs),
    /// Check a trial or a recorded history for linearizability and session guarantees
    ///
    /// Prints which guarantees hold, and for each violated one the smallest set of operations that
    /// proves it. Most stores promise only some guarantees: name them with --require.
    Verify(VerifyArgs),
    /// Export the operations of one trial for other programs
    Export {
        #[command(subcommand)]
        command: ExportCommand,
    },
    /// Write a commented scenario to start from
    New(NewArgs),
    /// Turn your own measurements into a part of a scenario
    ///
    /// Recognises each file by its content. Writes round trips, service times, arrival rates, and
    /// the popularity and sizes of keys, as far as the files contain them. Comments say what is
    /// missing, and what would make the numbers misleading.
    #[command(after_help = calibrate::CALIBRATE_EXAMPLES)]
    Calibrate(CalibrateArgs),
    /// Measure how stale the reads of a real store are, and when writes become visible
    ///
    /// Writes to a new key with one command of yours and reads it with another, at the rates that
    /// you set. Prints the share of stale reads and the time until a write is visible.
    #[command(after_help = probe::PROBE_EXAMPLES)]
    Probe(ProbeArgs),
    /// Compare what a scenario predicts with what you measured
    ///
    /// Runs the scenario and puts its latencies, hit ratios and shares of stale reads beside yours,
    /// with the intervals of both. If they differ, it names what explains the difference.
    #[command(after_help = validate::VALIDATE_EXAMPLES)]
    Validate(ValidateArgs),
    /// List the built-in scenarios that model real systems, or print one
    Presets(PresetsArgs),
    /// List the built-in price lists for cost estimates, or print one
    Prices(PricesArgs),
    /// List the built-in locations with city, country, region and population
    Places {
        /// Only locations with this text in any column, e.g. `tokyo`, `DE` or `europe`
        filter: Option<String>,
    },
    /// List all metrics with their meaning
    Metrics,
    /// Print the JSON Schema of scenario files, for editor support, or of results
    Schema {
        /// Which files or output the schema describes
        #[arg(value_enum, default_value_t = SchemaSubject::Scenario)]
        subject: SchemaSubject,
    },
}

#[derive(Debug, ClapArgs)]
pub struct ScenarioArgs {
    /// A scenario file, `preset:NAME`, or `-` for standard input
    #[arg(value_hint = ValueHint::FilePath)]
    pub(super) scenario: PathBuf,
    #[command(flatten)]
    pub(super) edits: OverrideArgs,
}

/// Changes to a scenario.
#[derive(Clone, Debug, ClapArgs)]
pub struct OverrideArgs {
    /// Override a value of the scenario, e.g. `--set namespace.kv.cache.edge.ttl=30s`; a table in
    /// braces replaces the whole table; repeatable
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Skip invalid rows of traces instead of reporting an error; the number of skipped rows is
    /// reported
    #[arg(long)]
    pub skip_bad_rows: bool,
    /// Seed of the random numbers [default: from the scenario]
    #[arg(
        long,
        value_name = "N",
        value_parser = clap::value_parser!(u64).range(..=i64::MAX as u64)
    )]
    pub seed: Option<u64>,
    /// Number of independent trials of each case [default: from the scenario]
    #[arg(long, value_name = "N")]
    pub trials: Option<u32>,
}

/// Options of execution.
#[derive(Debug, ClapArgs)]
pub struct ExecutionArgs {
    /// Number of threads; does not change the results [default: number of cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub(super) threads: Option<u16>,
    /// How trials are simulated: `direct`, or `general` for every message in order of time. Does
    /// not change the results [default: direct]
    #[arg(long, value_parser = execution(), value_name = "HOW")]
    pub(super) execution: Option<Execution>,
}

#[derive(Debug, ClapArgs)]
pub struct CheckArgs {
    #[command(flatten)]
    pub(super) scenario: ScenarioArgs,
    /// Check the workload of the scenario on these presets or scenario files, as for `compare --on`
    #[arg(long, value_name = "SYSTEM", value_delimiter = ',')]
    pub(super) on: Vec<String>,
    /// Print all values of the merged scenario, each with the file and line that it comes from
    #[arg(long)]
    pub(super) resolved: bool,
    #[command(flatten)]
    pub(super) execution_args: ExecutionArgs,
}

#[derive(Debug, ClapArgs)]
pub struct RunArgs {
    #[command(flatten)]
    pub(super) scenario: ScenarioArgs,
    #[command(flatten)]
    pub(super) execution_args: ExecutionArgs,
    #[command(flatten)]
    pub(super) until: UntilArg,
    #[command(flatten)]
    pub(super) results: OutputArgs,
}

#[derive(Debug, ClapArgs)]
pub struct CompareArgs {
    /// Scenario files or `preset:NAME`, compared with the first one; or one file with variants or
    /// systems
    #[arg(required = true, value_name = "SCENARIO", value_hint = ValueHint::FilePath)]
    pub(super) scenarios: Vec<PathBuf>,
    /// Run the workload of one scenario on these presets or scenario files, e.g.
    /// `--on workers-kv,etcd,my.toml`
    #[arg(long, value_name = "SYSTEM", value_delimiter = ',')]
    pub(super) on: Vec<String>,
    /// Compare scenarios although their clients, keys, locations, networks or faults differ
    #[arg(long, conflicts_with = "on")]
    pub(super) allow_different_workloads: bool,
    #[command(flatten)]
    pub(super) edits: OverrideArgs,
    #[command(flatten)]
    pub(super) execution_args: ExecutionArgs,
    #[command(flatten)]
    pub(super) until: UntilArg,
    #[command(flatten)]
    pub(super) results: OutputArgs,
}

#[derive(Debug, ClapArgs)]
pub struct ReportArgs {
    /// Results folder, e.g. results/quickstart
    #[arg(value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(super) folder: PathBuf,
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
    /// Test all changes that might make a read fresh, even if this takes minutes
    #[arg(long)]
    pub all_changes: bool,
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

#[derive(Debug, ClapArgs)]
pub struct PresetsArgs {
    #[command(subcommand)]
    pub(super) command: Option<PresetsCommand>,
}

#[derive(Debug, Subcommand)]
pub enum PresetsCommand {
    /// Print a built-in scenario with the sources of its numbers
    Show {
        /// Name of the scenario
        name: String,
    },
}

#[derive(Debug, ClapArgs)]
pub struct PricesArgs {
    #[command(subcommand)]
    pub(super) command: Option<PricesCommand>,
}

#[derive(Debug, Subcommand)]
pub enum PricesCommand {
    /// Print a price list with its source and date
    Show {
        /// Name of the price list
        name: String,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Format {
    /// The explanations as text
    Human,
    /// The explanations as JSON
    Json,
}

/// What a JSON Schema describes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum SchemaSubject {
    /// Scenario files
    Scenario,
    /// The output of `--format json`
    Results,
}

fn execution() -> impl TypedValueParser<Value = Execution> {
    PossibleValuesParser::new(["direct", "general"]).map(|name| {
        if name == "general" {
            Execution::General
        } else {
            Execution::Direct
        }
    })
}
