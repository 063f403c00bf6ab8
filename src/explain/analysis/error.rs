//! Errors returned by `why` queries.

use thiserror::Error;

use edgelag_base::format_memory;
use edgelag_base::words::pluralize;
use edgelag_scenario::text::{escape, nearest};

/// Maximum number of names listed in a help message.
const MAX_LISTED_NAMES: usize = 20;

edgelag_base::named! {
    /// The kind of entity that a query refers to by name.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum NameKind {
        /// A case label.
        Case = "case",
        /// A namespace name.
        Namespace = "namespace",
        /// A client location.
        Location = "location",
        /// A client that runs a flow (one with `steps`).
        Client = "client with steps or updates",
    }
}

/// An error from resolving a query or recording its trial.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum WhyError {
    /// The query uses a name that the scenario doesn't define.
    #[error("unknown {} `{}`", kind.name(), escape(name))]
    UnknownName {
        /// The kind of entity being looked up.
        kind: NameKind,
        /// The unrecognized name.
        name: String,
        /// The valid names of this kind.
        known: Vec<String>,
    },
    /// Replica placement is unresolved, because the placement search requires a full run.
    #[error("the locations of the replicas have not been chosen yet")]
    OpenPlacement,
    /// The trial number is out of range.
    #[error(
        "trial {trial} does not exist: the scenario has {}, numbered from 0",
        pluralize(*trials as usize, "trial")
    )]
    UnknownTrial {
        /// The requested trial number.
        trial: u32,
        /// The case's trial count.
        trials: u32,
    },
    /// The key isn't a number within the keyspace.
    #[error(
        "key {} does not exist: there are {}, numbered from 0 by decreasing popularity",
        escape(key),
        pluralize(*keys, "key")
    )]
    UnknownKey {
        /// The requested key.
        key: String,
        /// The keyspace size.
        keys: usize,
    },
    /// The key does not appear in the trace.
    #[error("key {} does not exist: it is not in the trace", escape(key))]
    KeyNotInTrace {
        /// The requested key.
        key: String,
    },
    /// The key appears in more than one namespace's trace.
    #[error("several namespaces have a key {}", escape(key))]
    AmbiguousKey {
        /// The requested key.
        key: String,
    },
    /// The `--at` value is neither a valid trial time nor a trace timestamp.
    #[error("--at {}: {problem}", escape(time))]
    InvalidTime {
        /// The rejected value.
        time: String,
        /// The reason the value is invalid.
        problem: String,
        /// Whether to suggest the trace's timestamp format. Set if the selected clients replay a
        /// trace.
        suggests_trace: bool,
    },
    /// No successful read matches the query's namespace, key, and location.
    #[error("no measured read{criteria} succeeded in trial {trial}")]
    NoMatchingRead {
        /// The filters as a message fragment, such as ` of key 3 in FRA`.
        criteria: String,
        /// The trial that was searched.
        trial: u32,
    },
    /// The scenario has a queue that sampling can't model. Sampled reads bypass that queue, so they
    /// aren't representative.
    #[error("a sample can't reproduce {queue}")]
    UnknownQueue {
        /// The queue's name, followed by the reason it can't be modeled.
        queue: String,
    },
    /// Sampling excluded the requested key from this trial.
    #[error("the weighted sample of trial {trial} has no read{criteria}")]
    NotInSample {
        /// The filters as a message fragment, such as ` of key 3 in FRA`.
        criteria: String,
        /// The trial that was searched.
        trial: u32,
    },

    /// Replicas merge concurrent versions. Without a total order, the first missed write is
    /// undefined.
    #[error(
        "a history needs totally ordered versions for each key, but the replicas of namespace \
         `{namespace}` merge concurrent versions"
    )]
    UnorderedVersions {
        /// The first namespace that merges versions.
        namespace: String,
    },
    /// The trial's history would exceed the scenario's memory limit.
    #[error(
        "the history would have about {:.1e} operations and need {} of memory; the limit is {}",
        *operations as f64, format_memory(*needed as f64), format_memory(*limit as f64)
    )]
    TooLarge {
        /// The expected number of operations.
        operations: u64,
        /// The estimated memory required, in bytes.
        needed: u64,
        /// The memory limit, in bytes.
        limit: u64,
    },
    /// The trial exceeded a resource limit, such as the maximum number of queued requests.
    #[error("{message}")]
    Overrun {
        /// A description of the exceeded limit.
        message: String,
    },
}

impl WhyError {
    /// Returns a hint for fixing the error, or `None` if the error message is sufficient.
    pub fn help(&self) -> Option<String> {
        let help = match self {
            WhyError::UnknownName {
                kind: NameKind::Client,
                known,
                ..
            } if known.is_empty() => "no client of this scenario has `steps` or `updates`",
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
