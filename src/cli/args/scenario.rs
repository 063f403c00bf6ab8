//! Arguments for selecting scenarios and overriding their settings.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args as ClapArgs, ValueHint};

use edgelag_api::Edits;
use edgelag_scenario::WorkloadPolicy;
use edgelag_sim::Execution;

const CHANGES: &str = "Change the scenario";
pub(super) const EXECUTION: &str = "Execution";

/// A single scenario and its command-line overrides.
#[derive(Debug, ClapArgs)]
pub struct ScenarioArgs {
    /// A scenario file, `preset:NAME`, or `-` for standard input
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) scenario: PathBuf,
    #[command(flatten)]
    pub(crate) edits: OverrideArgs,
}

/// Command-line overrides for scenario settings.
#[derive(Clone, Debug, ClapArgs)]
pub struct OverrideArgs {
    /// Override a setting: ttl=30s; repeatable
    ///
    /// You can shorten a key to any unique suffix. If it matches several cache tiers or namespaces
    /// that have the same value, all of them change. Tables merge as they do with `extends`: `{}`
    /// empties a table, and `off` removes a key.
    #[arg(long, value_name = "KEY=VALUE", help_heading = CHANGES)]
    pub set: Vec<String>,
    /// Run exactly this many trials per case [default: as many as needed]
    #[arg(long, value_name = "N", help_heading = CHANGES)]
    pub trials: Option<u32>,
    /// Multiply the work budget for deciding thresholds by N [default: 1, about 20 CPU seconds per
    /// case]
    #[arg(long, value_name = "N", conflicts_with = "trials", help_heading = CHANGES)]
    pub(crate) effort: Option<String>,

    /// Random seed
    #[arg(
        long,
        value_name = "N",
        value_parser = clap::value_parser!(u64).range(..=i64::MAX as u64),
        help_heading = CHANGES
    )]
    pub(crate) seed: Option<u64>,
    /// Skip and count invalid trace rows instead of failing
    #[arg(long, help_heading = CHANGES, hide_short_help = true)]
    pub(crate) skip_bad_rows: bool,
    /// Extra thresholds, filled in by commands that define their own `--require` option.
    #[arg(skip)]
    pub(crate) thresholds: Vec<String>,
}

impl OverrideArgs {
    pub(crate) fn to_edits(&self) -> Edits {
        Edits {
            set: self.set.clone(),
            require: self.thresholds.clone(),
            trials: self.trials,
            effort: self.effort.clone(),
            seed: self.seed,
            skip_bad_rows: self.skip_bad_rows,
            ..Edits::default()
        }
    }
}

/// Arguments that define the cases, thresholds, and objective for `run` and `check`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CasesArgs {
    /// A scenario file, `preset:NAME`, or `-` for standard input; pass several to compare them
    #[arg(required = true, value_name = "SCENARIO", value_hint = ValueHint::FilePath)]
    pub(crate) scenarios: Vec<PathBuf>,
    /// Run on these systems; short for --vary system=A,B
    #[arg(long, value_name = "SYSTEM,...", value_delimiter = ',')]
    on: Vec<String>,
    /// Put every system's replicas in these locations
    ///
    /// The primary or leader goes to the first one. Zones and consistency levels are preserved. The
    /// summary lists any system that can't be moved.
    #[arg(long, value_name = "LOCATION,...", value_delimiter = ',')]
    regions: Vec<String>,
    /// Try these values: ttl=5s,30s,60s; repeatable
    ///
    /// Runs every combination. Keys use the --set syntax. Values can be lists or tables:
    /// `replicas=["FRA"],["FRA","IAD"]`. Ranges: `r=1..5`, `ttl={from="1s",to="9s",steps=5}`.
    #[arg(long, value_name = "KEY=A,B,...")]
    vary: Vec<String>,
    /// Add a threshold: 'staleness.max < 5s', 'error_rate < 1%'; repeatable
    ///
    /// The scenario's own thresholds still apply. See `edgelag list metrics` for the names.
    #[arg(long, value_name = "THRESHOLD")]
    require: Vec<String>,
    /// Solve for a setting (machines, keep), or choose by a metric (cost, read.p99)
    ///
    /// For a setting, finds the lowest value that passes all thresholds. For a metric, picks the
    /// best passing case.
    #[arg(
        long,
        alias = "minimise",
        value_name = "NAME",
        conflicts_with = "maximize"
    )]
    minimize: Option<String>,
    /// Like --minimize, but for the highest value: ttl, traffic, hit_ratio
    #[arg(long, alias = "maximise", value_name = "NAME")]
    maximize: Option<String>,
    /// Metrics to show first in the summary: hit_ratio,read.p99
    #[arg(long, value_name = "METRIC,...")]
    show: Vec<String>,
    /// Simulated time per trial: 10min [default: from the scenario's time scales]
    #[arg(long, value_name = "TIME", help_heading = CHANGES)]
    duration: Option<String>,
    #[command(flatten)]
    overrides: OverrideArgs,
    /// Compare scenarios even if their clients, keys, locations, networks or faults differ
    #[arg(long, conflicts_with = "on", help_heading = CHANGES, hide_short_help = true)]
    pub(crate) allow_different_workloads: bool,
}

impl CasesArgs {
    pub(crate) fn edits(&self) -> Edits {
        Edits {
            on: self.on.clone(),
            regions: self.regions.clone(),
            vary: self.vary.clone(),
            require: self.require.clone(),
            minimize: self.minimize.clone(),
            maximize: self.maximize.clone(),
            show: self
                .show
                .iter()
                .flat_map(|list| split_metrics(list))
                .collect(),
            duration: self.duration.clone(),
            ..self.overrides.to_edits()
        }
    }

    pub(crate) fn workload_policy(&self) -> WorkloadPolicy {
        if self.allow_different_workloads {
            WorkloadPolicy::Any
        } else {
            WorkloadPolicy::Equal
        }
    }
}

/// Options that control how trials execute. They never affect the results.
#[derive(Debug, ClapArgs)]
pub struct ExecutionArgs {
    /// Number of threads; does not change the results [default: number of cores]
    #[arg(
        long,
        value_name = "N",
        value_parser = clap::value_parser!(u16).range(1..=1024),
        help_heading = EXECUTION
    )]
    pub(crate) threads: Option<u16>,
    /// Simulation engine: `partitioned`, or `sequential` to process every message in time order.
    /// Per-trial results are identical [default: partitioned]
    #[arg(
        long,
        value_parser = execution_parser(),
        value_name = "HOW",
        help_heading = EXECUTION,
        hide_short_help = true
    )]
    pub(crate) execution: Option<Execution>,
}

fn execution_parser() -> impl TypedValueParser<Value = Execution> {
    PossibleValuesParser::new(["partitioned", "sequential"]).map(|name| match name.as_str() {
        "sequential" => Execution::Sequential,
        _ => Execution::Partitioned,
    })
}

/// Splits a comma-separated metric list, ignoring commas inside `{...}` label sets.
fn split_metrics(list: &str) -> impl Iterator<Item = String> {
    let mut is_in_labels = false;
    let is_separator = move |character| {
        if matches!(character, '{' | '}') {
            is_in_labels = character == '{';
        }
        character == ',' && !is_in_labels
    };
    list.split(is_separator).map(str::to_owned)
}
