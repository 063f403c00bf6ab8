//! Recordings: everything that happens to one key during a part of a trial, as data for an
//! animation.
//!
//! All times are nanoseconds since the start of the trial, and locations are positions in
//! [`Recording::locations`].

mod faults;
mod locations;
mod messages;
mod operations;
mod period;
mod stores;
mod story;

pub use faults::RecordedFault;
pub use locations::Location;
pub use messages::{MessageKind, RecordedMessage};
pub use operations::RecordedOperation;
pub use stores::{Held, Store, StoreKind};

use serde::Serialize;
use thiserror::Error;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_explain::{KeyTimeline, ReadSelector, Selection, pick, pick_typical_flow};
use edgelag_model::case::Case;
use edgelag_sim::{
    History, Step, StepKind, TracedKey, TrialError, record_trial, trace_key, trace_key_until,
};

use period::Period;
use story::{FeaturedRead, Story};

/// A recording has at most this many steps of the trace. If a part of a trial has more, the
/// recording ends earlier.
pub const MAX_STEPS: usize = 5_000;

/// What happened to one key during a part of a trial.
#[derive(Clone, Debug, Serialize)]
pub struct Recording {
    /// The label of the case; empty if the scenario has only one case.
    pub(crate) case: String,
    /// The number of the trial, from 0.
    pub(crate) trial: u32,
    /// The name of the namespace.
    pub(crate) namespace: String,
    /// The number of the key in its namespace, from 0.
    pub(crate) key: u32,
    /// The first instant of the recording.
    pub(crate) from_ns: i64,
    /// The first instant after the recording.
    pub(crate) until_ns: i64,
    /// Whether the recording ends early, because it has [`MAX_STEPS`] steps.
    pub is_cut: bool,
    /// All locations of the case.
    pub locations: Vec<Location>,
    /// The replicas, and all caches that held the key.
    pub stores: Vec<Store>,
    /// The messages between different locations, in the order of sending.
    pub messages: Vec<RecordedMessage>,
    /// The operations of clients, in the order of their start.
    pub operations: Vec<RecordedOperation>,
    /// The newest committed version and the time since which it is the newest. The first entry can
    /// be older than the recording.
    pub commits: Vec<(u32, i64)>,
    /// The faults that affect the namespace.
    pub faults: Vec<RecordedFault>,
    /// The position of the selected read, or of a stale read that shows well why reads are stale.
    pub featured: Option<usize>,
    takeovers: Vec<Takeover>,
}

/// A backup's promotion to primary.
#[derive(Clone, Debug, Serialize)]
struct Takeover {
    at_ns: i64,
    /// The new primary's position in [`Recording::locations`].
    location: u16,
}

/// The part of a trial to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RecordingSelector {
    /// The key; by default, a key with an instructive stale read.
    pub key: Option<(NamespaceIx, KeyId)>,
    /// Start and end; by default, they enclose an instructive stale read of the key.
    pub period: Option<(Time, Time)>,
    /// The read to show instead of an instructive one, selected as by `edgelag why`. Given a
    /// key and a period, its location and start time must match exactly.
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

    let story = select_story(case, trial, selector)?;
    let traced = trace_key_until(case, trial, story.namespace, story.key, story.period.until);
    Ok(Recording::new(case, trial, &story, &traced))
}

/// Completes what the selector leaves open, which takes a run of the trial.
fn select_story(
    case: &Case,
    trial: u32,
    selector: &RecordingSelector,
) -> Result<Story, RecordingError> {
    let period = selector.period.map(|(from, until)| Period { from, until });
    if let Some((namespace, key)) = selector.key
        && let Some(period) = period
    {
        return Ok(Story {
            namespace,
            key,
            period,
            read: selector.read.and_then(FeaturedRead::from_selector),
        });
    }

    let (history, flows) = if let Some((namespace, key)) = selector.key {
        (trace_key(case, trial, namespace, key)?.history, Vec::new())
    } else {
        let (observations, history) = record_trial(case, trial)?;
        (history, observations.flows)
    };

    let selected = match selector.read {
        Some(read) => story_of_read(&history, &read),
        None => pick_typical_flow(&history.failed_flows, &flows)
            .and_then(|flow| story::around_flow(&history, &flow)),
    };
    let Some(mut story) = selected.or_else(|| story::choose(&history)) else {
        return Err(RecordingError::NoWrites);
    };
    if let Some(period) = period {
        story.period = period;
    }
    Ok(story)
}

/// The story around the first read that matches; `None` without such a read or a write before it.
fn story_of_read(history: &History, selector: &ReadSelector) -> Option<Story> {
    let position = match pick(history, selector) {
        Selection::Stale(reads) => reads[0].record,
        Selection::Fresh(position) => position,
        Selection::Nothing(_) => return None,
    };
    story::around(history, &history.records[position])
}

impl Recording {
    fn new(case: &Case, trial: u32, story: &Story, traced: &TracedKey) -> Recording {
        let steps = &traced.trace.steps;
        let mut period = story.period;
        period.until = period.until.min(end_of_trial(case, steps));
        let cut = cut_for_length(steps, period);
        if let Some(cut) = cut {
            period.until = cut;
        }
        let steps = &steps[..steps.partition_point(|step| step.at < period.until)];

        let (messages, requests) = messages::messages(steps, &traced.history, period.from);
        let operations = operations::operations(&traced.history, steps, &requests, period);
        let featured = story.read.and_then(|read| {
            operations.iter().position(|operation| {
                operation.location == read.location.0
                    && operation.begun_ns == read.begun.signed_nanos()
            })
        });

        let timeline = KeyTimeline::new(&case.namespaces[story.namespace], steps);
        let start = steps
            .first()
            .map_or(period.from, |step| step.at.min(period.from));
        let takeovers = timeline
            .promotions
            .iter()
            .filter(|promotion| promotion.at >= period.from)
            .map(|promotion| Takeover {
                at_ns: promotion.at.signed_nanos(),
                location: promotion.primary.location.0,
            });

        Recording {
            case: case.label.clone(),
            trial,
            namespace: case.namespaces[story.namespace].name.clone(),
            key: story.key.0,
            from_ns: period.from.signed_nanos(),
            until_ns: period.until.signed_nanos(),
            is_cut: cut.is_some(),
            locations: locations::locations(case, story.namespace),
            stores: stores::stores(&timeline, start, period),
            takeovers: takeovers.collect(),
            messages,
            operations,
            commits: commits(steps, period.from),
            faults: faults::faults(case, story.namespace, &traced.faults, period),
            featured,
        }
    }
}

/// The duration, or the instant after the last step if operations end later.
fn end_of_trial(case: &Case, steps: &[Step]) -> Time {
    match steps.last() {
        Some(last) => case.duration.max(last.at + Duration::from_nanos(1)),
        None => case.duration,
    }
}

/// Where a period must end to have at most [`MAX_STEPS`] steps; `None` if it has no more.
fn cut_for_length(steps: &[Step], period: Period) -> Option<Time> {
    let first = steps.partition_point(|step| step.at < period.from);
    let first_surplus = steps.get(first + MAX_STEPS)?;
    (first_surplus.at < period.until).then_some(first_surplus.at)
}

/// The newest committed version over time: the one at `from`, and each later one.
fn commits(steps: &[Step], from: Time) -> Vec<(u32, i64)> {
    let mut commits: Vec<(u32, i64)> = Vec::new();
    for step in steps {
        let StepKind::Committed { version } = step.what else {
            continue;
        };
        if let Some(&(newest, _)) = commits.last()
            && version.number() <= newest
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
