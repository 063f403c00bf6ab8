//! Arguments for `edgelag why`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum, ValueHint};

use super::scenario::OverrideArgs;
use crate::progress::ProgressDisplay;

#[derive(Debug, ClapArgs)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a flag of the command line"
)]
pub struct WhyArgs {
    /// A results folder, a scenario file, `preset:NAME`, or `-` for standard input
    #[arg(value_name = "DIR|SCENARIO", value_hint = ValueHint::AnyPath)]
    pub(crate) source: PathBuf,
    #[command(flatten)]
    overrides: OverrideArgs,
    /// A threshold that the fixes should pass: 'staleness.max < 5s'; repeatable
    #[arg(long, value_name = "THRESHOLD")]
    require: Vec<String>,
    /// Sweep case or comparison variant [default: the first with failed flows, or else the first
    /// with stale reads]
    #[arg(long, value_name = "LABEL")]
    pub(crate) case: Option<String>,
    /// Trial number, starting at 0
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) trial: u32,
    /// Explain this client's failed flows or lost updates, filtered by the options below; `--at`
    /// applies only to flows [default: the client whose flows fail most often, unless an option selects
    /// reads]
    #[arg(long, value_name = "NAME")]
    pub(crate) client: Option<String>,
    /// Filter reads by namespace
    #[arg(long, value_name = "NAME")]
    pub(crate) namespace: Option<String>,
    /// Filter reads by location
    #[arg(long, value_name = "NAME")]
    pub(crate) location: Option<String>,
    /// Filter reads by key: a name from a trace, or a zero-based index
    #[arg(long, value_name = "KEY", allow_hyphen_values = true)]
    pub(crate) key: Option<String>,
    /// Select a read by start time, as a trial offset (`322.5s`) or trace timestamp; falls back to
    /// the nearest stale read
    #[arg(long, value_name = "TIME")]
    pub(crate) at: Option<String>,
    /// Select one typical stale read for each cause
    #[arg(long, conflicts_with = "at")]
    pub(crate) each_cause: bool,
    /// Number of reads to explain: a typical stale read, the stalest, then one per remaining cause
    /// [default: 1, or all with --each-cause]
    #[arg(
        long,
        value_name = "N",
        conflicts_with = "at",
        value_parser = clap::value_parser!(u32).range(1..)
    )]
    pub(crate) count: Option<u32>,
    /// Number of threads; does not change the results [default: number of cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub(crate) threads: Option<u16>,
    /// Output folder for why.csv and the charts [default: DIR, or results/SCENARIO]
    #[arg(short, long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) out: Option<PathBuf>,
    /// Write to the folder even if it has unrelated or edited files. Results overwrite files with
    /// the same name, but never inputs
    #[arg(long)]
    pub(crate) force: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = WhyFormat::Human)]
    pub(crate) format: WhyFormat,
    /// Don't show progress
    #[arg(long)]
    pub(crate) no_progress: bool,
    /// Don't print explanations or progress
    #[arg(short, long)]
    pub(crate) quiet: bool,
}

impl WhyArgs {
    pub(crate) fn edits(&self) -> OverrideArgs {
        OverrideArgs {
            thresholds: self.require.clone(),
            ..self.overrides.clone()
        }
    }

    pub(crate) fn progress_display(&self) -> ProgressDisplay {
        ProgressDisplay::from_flags(self.quiet, self.no_progress)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum WhyFormat {
    /// The explanations as text
    Human,
    /// The explanations as JSON
    Json,
}
