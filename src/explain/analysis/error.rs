//! Why a question about stale reads has no answer.

use thiserror::Error;

use edgelag_base::format_memory;
use edgelag_base::words::pluralize;
use edgelag_scenario::text::{escape, nearest};

/// The most names that a help lists.
const MAX_LISTED_NAMES: usize = 20;

edgelag_base::named! {
    /// What a name in a query refers to.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum NameKind {
        /// A case, by its label.
        Case = "case",
        /// A namespace.
        Namespace = "namespace",
        /// A location of clients.
        Location = "location",
        /// A client with steps.
        Client = "client with steps",
    }
}

/// The query selects something that the scenario lacks, or its trial cannot be recorded.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum WhyError {
    /// The scenario has nothing with this name.
    #[error("unknown {} `{}`", kind.name(), escape(name))]
    UnknownName {
        /// What was looked for.
        kind: NameKind,
        /// The name in the query.
        name: String,
        /// The names that the scenario has.
        known: Vec<String>,
    },
    /// The scenario searches for a placement, which only a run does.
    #[error("the locations of the replicas have not been chosen yet")]
    OpenPlacement,
    /// The case has fewer trials.
    #[error(
        "trial {trial} does not exist: the scenario has {}, numbered from 0",
        pluralize(*trials as usize, "trial")
    )]
    UnknownTrial {
        /// The number in the query.
        trial: u32,
        /// The number of trials of the case.
        trials: u32,
    },
    /// The key is not a valid key number.
    #[error(
        "key {} does not exist: there are {}, numbered from 0 by decreasing popularity",
        escape(key),
        pluralize(*keys, "key")
    )]
    UnknownKey {
        /// The key in the query.
        key: String,
        /// The number of keys.
        keys: usize,
    },
    /// The key does not appear in the trace.
    #[error("key {} does not exist: it is not in the trace", escape(key))]
    KeyNotInTrace {
        /// The key in the query.
        key: String,
    },
    /// The traces of several namespaces have a key with this name.
    #[error("several namespaces have a key {}", escape(key))]
    AmbiguousKey {
        /// The key in the query.
        key: String,
    },
    /// The time is not a valid trial time or trace timestamp.
    #[error("--at {}: {problem}", escape(time))]
    InvalidTime {
        /// The time in the query.
        time: String,
        /// What is wrong with it.
        problem: String,
        /// Whether the selected clients replay a trace, whose notation could be used instead.
        suggests_trace: bool,
    },
    /// No answered read has the namespace, key and location of the query.
    #[error("no measured read{criteria} succeeded in trial {trial}")]
    NoMatchingRead {
        /// The criteria in words, such as ` of key 3 in FRA`.
        criteria: String,
        /// The number of the trial.
        trial: u32,
    },
    /// No request has waited in the sample, so its reads are not those of the system.
    #[error("a sample can't reproduce {queue}")]
    UnknownQueue {
        /// The name of the queue, followed by the reason.
        queue: String,
    },
    /// The query names a key that the sample of the trial does not contain.
    #[error("the weighted sample of trial {trial} has no read{criteria}")]
    NotInSample {
        /// The criteria in words, such as ` of key 3 in FRA`.
        criteria: String,
        /// The number of the trial.
        trial: u32,
    },

    /// Replicas merge concurrent versions, so there is no first missed write.
    #[error(
        "a history needs totally ordered versions for each key, but the replicas of namespace \
         `{namespace}` merge concurrent versions"
    )]
    UnorderedVersions {
        /// The first such namespace.
        namespace: String,
    },
    /// The operations of the trial do not fit into the memory that the scenario allows.
    #[error(
        "the history would have about {:.1e} operations and need {} of memory; the limit is {}",
        *operations as f64, format_memory(*needed as f64), format_memory(*limit as f64)
    )]
    TooLarge {
        /// The expected number of operations.
        operations: u64,
        /// The memory for them, in bytes.
        needed: u64,
        /// The memory that is allowed, in bytes.
        limit: u64,
    },
    /// The queues of the trial exceed their limit.
    #[error("{message}")]
    Overrun {
        /// Which queue, when, and what to do about it.
        message: String,
    },
}

impl WhyError {
    /// What to do about it, if the message does not say so.
    pub fn help(&self) -> Option<String> {
        let help = match self {
            WhyError::UnknownName {
                kind: NameKind::Client,
                known,
                ..
            } if known.is_empty() => "no client of this scenario has `steps`",
            WhyError::UnknownName { name, known, .. } => return Some(suggest_names(name, known)),
            WhyError::OpenPlacement => "run the scenario first, and then pass its results folder",
            WhyError::AmbiguousKey { .. } => "select one of them with --namespace",
            WhyError::InvalidTime {
                suggests_trace: true,
                ..
            } => "or write it as in the trace",
            WhyError::NoMatchingRead { .. } => {
                "omit --location, --key or --namespace, or select another --trial"
            }
            WhyError::UnknownQueue { .. } => "to simulate all traffic, add --set sample=off",
            WhyError::NotInSample { .. } => {
                "select a more popular key, or simulate all operations for a shorter time: --set \
                 sample=off --set duration=TIME"
            }
            WhyError::UnorderedVersions { .. } => {
                "set `conflicts = \"arrival\"` or a clock for this namespace"
            }
            WhyError::TooLarge { .. } => {
                "shorten the duration, or raise the limit: [limits] memory = \"…GiB\""
            }
            WhyError::UnknownTrial { .. }
            | WhyError::UnknownKey { .. }
            | WhyError::KeyNotInTrace { .. }
            | WhyError::InvalidTime { .. }
            | WhyError::Overrun { .. } => return None,
        };
        Some(help.to_owned())
    }
}

fn suggest_names(name: &str, known: &[String]) -> String {
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    if let Some(suggestion) = nearest(name, &known) {
        return format!("did you mean `{}`?", escape(suggestion));
    }

    let names: Vec<String> = known
        .iter()
        .copied()
        .take(MAX_LISTED_NAMES)
        .map(escape)
        .collect();
    match known.len() - names.len() {
        0 => format!("available: {}", names.join(", ")),
        more => format!("available: {} and {more} more", names.join(", ")),
    }
}
