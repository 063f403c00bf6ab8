//! The option `--shard`: a part of the trials, chosen by the user or by a scheduler.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// The maximum number of shards.
const MAX_SHARDS: u32 = 100_000;

/// One of several parts into which the trials of a run are dealt.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Shard {
    /// From 1 to `count`.
    pub number: u32,
    /// The number of shards.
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

/// The value of `--shard`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ShardArg {
    pub(crate) shard: Shard,
    /// Whether a scheduler gave the number. Then all shards have the same command line.
    pub(crate) is_automatic: bool,
}

/// Why the value of `--shard` names no shard.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub(crate) enum ShardError {
    #[error("expected I/N with I from 1 to N, e.g. 3/20, or auto/N")]
    Malformed,
    #[error("not running in a job array: none of {} is set", index_variables())]
    NoJobArray,
    #[error("the scheduler does not report the task count; add it, e.g. auto/20")]
    UnknownCount,
    /// The index and the count are the texts that were given; either may be no number.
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

/// The environment variables with which a scheduler describes a task of a job array.
struct Scheduler {
    index: &'static str,
    count: Option<&'static str>,
}

/// HyperQueue, Slurm, AWS Batch and Kubernetes. Each can run inside a later one, whose variables it
/// inherits.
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

/// The shard of this task. Task 0 runs the last shard, so it does not matter whether tasks count
/// from 0 or from 1.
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
