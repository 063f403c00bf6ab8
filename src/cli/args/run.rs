//! Arguments for `edgelag run`, `check`, and `report`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};

use super::output::OutputArgs;
use super::scenario::{CasesArgs, EXECUTION, ExecutionArgs};
use super::shard::ShardArg;

pub(super) const RUN_HELP: &str = "\
Examples:
  edgelag run my.toml --on workers-kv,dynamodb-mrec --regions FRA,IAD
  edgelag run my.toml --require 'staleness.p99 < 30s' --maximize ttl
  edgelag run my.toml --vary ttl=30s,60s,5min --require 'stale_rate < 1%' --minimize cost

Exit codes:
  0    success: every case passes (with an objective: the best one), or no thresholds
  1    a case fails (with an objective: every case)
  2    an error in the arguments or the scenario
  3    inconclusive: a confidence interval contains a threshold's limit
  4    an I/O error
  101  a bug in edgelag
  130  interrupted (143: terminated, 129: hangup); rerun the command to resume";

pub(super) const REPORT_HELP: &str = "\
Examples:
  edgelag report results/my               after an interruption: the results so far
  edgelag report shards -o results/plan   all shards in the subfolders of shards
  edgelag report shards/1 shards/2

If trials are missing, the results are marked partial and the exit code is 5.";

#[derive(Debug, ClapArgs)]
pub struct RunArgs {
    #[command(flatten)]
    pub(crate) cases: CasesArgs,
    #[command(flatten)]
    pub(crate) results: OutputArgs,
    /// Run only shard I of N (1-based); merge shards with `edgelag report`
    ///
    /// `auto/N` takes I from Slurm, Kubernetes, AWS Batch or HyperQueue, and writes into a
    /// subfolder of --out; with Slurm, `auto` also takes N [default folder:
    /// results/SCENARIO-shards/I-of-N]
    #[arg(
        long,
        value_name = "I/N",
        help_heading = EXECUTION,
        hide_short_help = true
    )]
    pub(crate) shard: Option<ShardArg>,
    /// Delegate trials to the calling Python module
    #[arg(long, hide = true)]
    pub(crate) executor: bool,
    #[command(flatten)]
    pub(crate) execution_args: ExecutionArgs,
}

#[derive(Debug, ClapArgs)]
pub struct CheckArgs {
    #[command(flatten)]
    pub(crate) cases: CasesArgs,
    /// Print every resolved setting with its source file and line
    #[arg(long)]
    pub(crate) resolved: bool,
}

#[derive(Debug, ClapArgs)]
pub struct ReportArgs {
    /// A results folder, shard folders, or their parent folders
    #[arg(required = true, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) folders: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) results: OutputArgs,
}
