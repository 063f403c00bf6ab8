//! Arguments of `sweep`, `merge` and `solve`.

use std::path::PathBuf;
use std::str::FromStr;

use clap::{Args as ClapArgs, ValueHint};

use super::{ExecutionArgs, OutputArgs, ScenarioArgs, UntilArg};
use edgelag_experiment::MAX_SHARDS;

pub(super) const SWEEP_EXAMPLES: &str = "\
Examples:
  edgelag sweep plan.toml                            run, or resume after an interruption
  edgelag sweep plan.toml --shard 3/20 -o shards/3   run the third of twenty shards
  edgelag sweep plan.toml --shard auto/20 -o shards  run the shard of this task of a job array";

pub(super) const MERGE_EXAMPLES: &str = "\
Examples:
  edgelag merge shards -o results/plan        all shards in the subfolders of shards
  edgelag merge shards/1 shards/2 shards/3

If trials are missing, the results are marked partial and the exit code is 5.";

pub(super) const SOLVE_EXAMPLES: &str = "\
Examples:
  edgelag solve plan.toml                           run, or resume after an interruption
  edgelag solve plan.toml --set minimise=stale --trials 40

Exit codes: 0 found, 1 no point meets all goals, 3 inconclusive: more trials or a longer horizon.";

#[derive(Debug, ClapArgs)]
pub struct SweepArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Run only shard I of N (from 1), to be combined by `edgelag merge`. `auto/N` takes I from
    /// Slurm, Kubernetes, AWS Batch or HyperQueue, and writes into a subfolder of --out; with
    /// Slurm, `auto` also takes N [default folder: results/SCENARIO-shards/I-of-N]
    #[arg(long, value_name = "I/N", conflicts_with = "until")]
    pub(crate) shard: Option<Shard>,
    #[command(flatten)]
    pub(crate) until: UntilArg,
    #[command(flatten)]
    pub(crate) runner: RunnerArgs,
}

#[derive(Debug, ClapArgs)]
pub struct SolveArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    #[command(flatten)]
    pub(crate) runner: RunnerArgs,
}

#[derive(Debug, ClapArgs)]
pub struct RunnerArgs {
    /// Ask the caller for trials; for the Python module
    #[arg(long, hide = true)]
    pub(crate) executor: bool,
    #[command(flatten)]
    pub(crate) execution_args: ExecutionArgs,
    #[command(flatten)]
    pub(crate) results: OutputArgs,
}

#[derive(Debug, ClapArgs)]
pub struct MergeArgs {
    /// Folders with shards, or folders that contain such folders
    #[arg(required = true, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(crate) shards: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) results: OutputArgs,
}

/// One shard of several, numbered from 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shard {
    pub(crate) number: u32,
    pub(crate) of: u32,
    /// Whether a scheduler gave the number. Then all shards have the same command line.
    pub(crate) is_automatic: bool,
}

/// The variables with the index of a task, and with the number of tasks, in HyperQueue, Slurm, AWS
/// Batch and Kubernetes. Each scheduler can run inside a later one, whose variables it inherits.
const SCHEDULERS: [(&str, Option<&str>); 4] = [
    ("HQ_TASK_ID", None),
    ("SLURM_ARRAY_TASK_ID", Some("SLURM_ARRAY_TASK_COUNT")),
    ("AWS_BATCH_JOB_ARRAY_INDEX", None),
    ("JOB_COMPLETION_INDEX", None),
];

impl Shard {
    /// The shard of this task. Task 0 runs the last shard, so it does not matter whether tasks
    /// count from 0 or from 1.
    #[expect(
        clippy::disallowed_methods,
        reason = "the merged results do not depend on the shards"
    )]
    fn of_scheduler(of: Option<&str>) -> Result<Shard, String> {
        let read = |name: &str| std::env::var(name).ok();
        let task = SCHEDULERS
            .iter()
            .find_map(|&(name, count)| Some((name, read(name)?, count)));
        let names = SCHEDULERS.map(|(name, _)| name).join(", ");
        let (name, index, count) = task.ok_or(format!(
            "this is no task of a job array: none of {names} is set"
        ))?;
        let of = of.map(str::to_owned).or_else(|| read(count?));
        let of =
            of.ok_or("the scheduler does not give the number of tasks; add it, e.g. auto/20")?;
        let shard = Shard::numbered(if index == "0" { &of } else { &index }, &of);
        let wrong = || {
            format!("{name} is {index:?}; expected a number from 0 to the number of shards, {of:?}")
        };
        shard
            .map(|shard| Shard {
                is_automatic: true,
                ..shard
            })
            .ok_or_else(wrong)
    }

    fn numbered(number: &str, of: &str) -> Option<Shard> {
        let (number, of) = (number.parse().ok()?, of.parse().ok()?);
        (of <= MAX_SHARDS && (1..=of).contains(&number)).then_some(Shard {
            number,
            of,
            is_automatic: false,
        })
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Shard, String> {
        match text.split_once('/') {
            None if text == "auto" => Shard::of_scheduler(None),
            Some(("auto", of)) => Shard::of_scheduler(Some(of)),
            parts => parts
                .and_then(|(number, of)| Shard::numbered(number, of))
                .ok_or_else(|| "expected I/N with I from 1 to N, e.g. 3/20, or auto/N".to_owned()),
        }
    }
}
