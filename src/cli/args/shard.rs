//! Parses `--shard`, which splits a run's trials across independent processes.
//!
//! The user either names the shard (`3/20`) or takes its number from a batch scheduler's
//! environment variables (`auto/20`).

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;

const MAX_SHARDS: u32 = 100_000;

/// One of `count` disjoint subsets of a run's trials.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Shard {
    /// The 1-based shard number, at most `count`.
    pub number: u32,
    /// The total number of shards in the run.
    pub count: u32,
}

impl Shard {
    pub(crate) fn is_valid(self) -> bool {
        self.count <= MAX_SHARDS && (1..=self.count).contains(&self.number)
    }

    fn parse(number: &str, count: &str) -> Option<Shard> {
        let shard = Shard {
            number: number.parse().ok()?,
            count: count.parse().ok()?,
        };
        shard.is_valid().then_some(shard)
    }
}

/// A parsed `--shard` argument.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ShardArg {
    pub(crate) shard: Shard,
    /// Whether the shard number came from a scheduler, in which case all shards share one command
    /// line.
    pub(crate) is_automatic: bool,
}

/// An error parsing `--shard`.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub(crate) enum ShardError {
    #[error("expected I/N with I from 1 to N, e.g. 3/20, or auto/N")]
    Malformed,
    #[error("not running in a job array: none of {} is set", index_variables())]
    NoJobArray,
    #[error("the scheduler does not report the task count; add it, e.g. auto/20")]
    UnknownCount,
    /// The task index or shard count is non-numeric or out of range. `index` and `count` hold the
    /// raw input.
    #[error("{variable} is {index:?}; expected a number from 0 to the number of shards, {count:?}")]
    InvalidTask {
        variable: &'static str,
        index: String,
        count: String,
    },
}

impl FromStr for ShardArg {
    type Err = ShardError;

    fn from_str(text: &str) -> Result<ShardArg, ShardError> {
        let shard = match text.split_once('/') {
            None if text == "auto" => shard_from_env(None)?,
            None => return Err(ShardError::Malformed),
            Some(("auto", count)) => shard_from_env(Some(count))?,
            Some((number, count)) => Shard::parse(number, count).ok_or(ShardError::Malformed)?,
        };
        Ok(ShardArg {
            shard,
            is_automatic: text.starts_with("auto"),
        })
    }
}

/// The environment variables that hold a batch scheduler's task index and job array size.
struct Scheduler {
    index: &'static str,
    count: Option<&'static str>,
}

/// Supported schedulers in priority order: HyperQueue, Slurm, AWS Batch, and Kubernetes. A nested
/// scheduler (such as HyperQueue on Slurm) inherits the outer scheduler's variables, so inner
/// schedulers come first.
const SCHEDULERS: [Scheduler; 4] = [
    Scheduler {
        index: "HQ_TASK_ID",
        count: None,
    },
    Scheduler {
        index: "SLURM_ARRAY_TASK_ID",
        count: Some("SLURM_ARRAY_TASK_COUNT"),
    },
    Scheduler {
        index: "AWS_BATCH_JOB_ARRAY_INDEX",
        count: None,
    },
    Scheduler {
        index: "JOB_COMPLETION_INDEX",
        count: None,
    },
];

fn index_variables() -> String {
    SCHEDULERS.map(|scheduler| scheduler.index).join(", ")
}

/// Derives the shard from the scheduler's environment variables. Task 0 maps to the last shard, so
/// both 0-based and 1-based job arrays cover every shard.
fn shard_from_env(explicit_count: Option<&str>) -> Result<Shard, ShardError> {
    let task = SCHEDULERS
        .iter()
        .find_map(|scheduler| Some((scheduler, env_var(scheduler.index)?)));
    let (scheduler, index) = task.ok_or(ShardError::NoJobArray)?;

    let count = match explicit_count {
        Some(count) => count.to_owned(),
        None => scheduler
            .count
            .and_then(env_var)
            .ok_or(ShardError::UnknownCount)?,
    };

    let number = if index == "0" { &count } else { &index };
    Shard::parse(number, &count).ok_or(ShardError::InvalidTask {
        variable: scheduler.index,
        index,
        count,
    })
}

#[expect(
    clippy::disallowed_methods,
    reason = "the merged results do not depend on the shards"
)]
fn env_var(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
