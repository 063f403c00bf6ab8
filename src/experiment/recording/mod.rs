//! Recordings: everything that happens to one key during a part of a trial, as data for an
//! animation.
//!
//! All times are nanoseconds since the start of the trial, and locations are positions in
//! [`Recording::locations`].

mod faults;
mod messages;
mod operations;
mod places;
mod stores;
mod story;

pub use faults::RecordedFault;
pub use messages::{MessageKind, RecordedMessage};
pub use operations::Operation;
pub use places::{Place, city};
pub use stores::{Held, Store, StoreKind};

use serde::Serialize;
use thiserror::Error;

use crate::why::{ReadSelector, Selection, pick};
use edgelag_core::base::{KeyId, NamespaceIx, Span, Time};
use edgelag_core::case::Case;
use edgelag_world::{
    History, Step, StepKind, TracedKey, TrialError, record_trial, trace_key, trace_key_until,
};
use story::Story;

/// A recording has at most this many steps of the trace. If a part of a trial has more, the
/// recording ends earlier.
pub const MAX_STEPS: usize = 5_000;

/// What happened to one key during a part of a trial.
#[derive(Clone, Debug, Serialize)]
pub struct Recording {
    /// The label of the case; empty if the scenario has only one case.
    pub case: String,
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The namespace.
    pub namespace: String,
    /// The key.
    pub key: u32,
    /// Start.
    pub from_ns: i64,
    /// End.
    pub until_ns: i64,
    /// Whether the recording ends early, because it has [`MAX_STEPS`] steps.
    pub is_cut: bool,
    /// All locations of the case.
    pub locations: Vec<Place>,
    /// The replicas, and all caches that held the key.
    pub stores: Vec<Store>,
    /// The messages between different locations, in the order of sending.
    pub messages: Vec<RecordedMessage>,
    /// The operations of clients, in the order of their start.
    pub operations: Vec<Operation>,
    /// The newest committed version and the time since which it is the newest. The first entry can
    /// be older than the recording.
    pub commits: Vec<(u32, i64)>,
    /// The faults that affect the namespace.
    pub faults: Vec<RecordedFault>,
    /// The position of the selected read, or of a stale read that shows well why reads are stale.
    pub featured: Option<usize>,
}

/// The part of a trial to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RecordingSelector {
    /// The key; by default, a key with an instructive stale read.
    pub key: Option<(NamespaceIx, KeyId)>,
    /// Start and end; by default, they enclose an instructive stale read of the key.
    pub period: Option<(Time, Time)>,
    /// The read to show instead of an instructive one, selected as by `edgelag why`.
    pub read: Option<ReadSelector>,
}

/// The reason why a trial cannot be recorded.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum RecordingError {
    /// The trial ended early.
    #[error("{0}")]
    Trial(#[from] TrialError),
    /// No write committed after the warm-up.
    #[error("no write committed after the warm-up, so there is nothing to show")]
    NoWrites,
    /// Replicas merge concurrent versions, so there is no newest version.
    #[error(
        "the replicas of namespace `{0}` merge concurrent versions, so no version is the newest one"
    )]
    Unordered(String),
}

/// Records a part of a trial.
///
/// # Errors
/// If the trial exceeds a limit, has no writes, or its versions have no order.
pub fn record(
    case: &Case,
    trial: u32,
    selector: &RecordingSelector,
) -> Result<Recording, RecordingError> {
    let merging = case
        .namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges());
    if let Some(namespace) = merging {
        return Err(RecordingError::Unordered(namespace.name.clone()));
    }
    let story = match (selector.key, selector.period) {
        (Some((namespace, key)), Some((from, until))) => Story {
            namespace,
            key,
            from,
            until,
            read: None,
        },
        (key, period) => {
            let history = history(case, trial, key)?;
            let story = selector.read.and_then(|read| match pick(&history, &read) {
                Selection::Stale(reads) => {
                    story::around(&history, &history.records[reads[0].record])
                }
                Selection::Fresh(read) => story::around(&history, &history.records[read]),
                Selection::Nothing(_) => None,
            });
            let story = story
                .or_else(|| story::choose(&history))
                .ok_or(RecordingError::NoWrites)?;
            let (from, until) = period.unwrap_or((story.from, story.until));
            Story {
                from,
                until,
                ..story
            }
        }
    };
    let traced = trace_key_until(case, trial, (story.namespace, story.key), story.until);
    Ok(Recording::of(case, trial, &story, &traced))
}

/// The operations on one key, or on all keys.
fn history(
    case: &Case,
    trial: u32,
    key: Option<(NamespaceIx, KeyId)>,
) -> Result<History, TrialError> {
    match key {
        Some((namespace, key)) => Ok(trace_key(case, trial, namespace, key)?.history),
        None => Ok(record_trial(case, trial)?.1),
    }
}

impl Recording {
    fn of(case: &Case, trial: u32, story: &Story, traced: &TracedKey) -> Recording {
        let steps = &traced.trace.steps;
        let (until, is_cut) = end(case, story, steps);
        let period = (story.from, until);
        let steps = &steps[..steps.partition_point(|step| step.at < until)];
        let (messages, requests) = messages::messages(steps, &traced.history, story.from);
        let operations = operations::operations(&traced.history, steps, &requests, period);
        let featured = story.read.and_then(|(location, begun)| {
            let is_featured = |operation: &Operation| {
                (operation.location, operation.begun_ns) == (location.0, begun.signed_nanos())
            };
            operations.iter().position(is_featured)
        });
        Recording {
            case: case.label.clone(),
            trial,
            namespace: case.namespaces[story.namespace].name.clone(),
            key: story.key.0,
            from_ns: story.from.signed_nanos(),
            until_ns: until.signed_nanos(),
            is_cut,
            locations: places::places(case, story.namespace),
            stores: stores::stores(&case.namespaces[story.namespace], steps, period),
            messages,
            operations,
            commits: commits(steps, story.from),
            faults: faults::faults(case, story.namespace, &traced.faults, period),
            featured,
        }
    }
}

/// The end of a recording, and whether it is earlier than requested because there are too many
/// steps.
fn end(case: &Case, story: &Story, steps: &[Step]) -> (Time, bool) {
    let last = steps
        .last()
        .map_or(Time::ZERO, |step| step.at + Span::from_nanos(1));
    let until = story.until.min(case.horizon.max(last));
    let first = steps.partition_point(|step| step.at < story.from);
    match steps.get(first + MAX_STEPS) {
        Some(step) if step.at < until => (step.at, true),
        _ => (until, false),
    }
}

/// The newest committed version over time: the one at `from`, and each later one.
fn commits(steps: &[Step], from: Time) -> Vec<(u32, i64)> {
    let mut commits: Vec<(u32, i64)> = Vec::new();
    for step in steps {
        let StepKind::Committed { version } = step.what else {
            continue;
        };
        if commits
            .last()
            .is_some_and(|&(newest, _)| version.number() <= newest)
        {
            continue;
        }
        if step.at <= from {
            commits.clear();
        }
        commits.push((version.number(), step.at.signed_nanos()));
    }
    commits
}
