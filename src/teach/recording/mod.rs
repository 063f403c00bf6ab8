//! Recordings: everything that happens to one key during a part of a trial, as data for an
//! animation.
//!
//! All times are nanoseconds since the start of the trial, and locations are positions in
//! [`Recording::locations`].

mod faults;
mod highlight;
mod locations;
mod messages;
mod operations;
mod period;
mod stores;

pub use faults::RecordedFault;
pub use locations::RecordedLocation;
pub use messages::{MessageKind, RecordedMessage};
pub use operations::RecordedOperation;
pub use stores::{HeldVersion, Store, StoreKind};

use serde::Serialize;
use thiserror::Error;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_explain::{KeyTimeline, ReadSelector, SelectedReads, pick, pick_typical_flow};
use edgelag_model::case::Case;
use edgelag_sim::{
    History, StepKind, TraceStep, TracedKey, TrialError, record_trial, trace_key, trace_key_until,
};

use highlight::{FeaturedRead, Highlight};
use period::Period;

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
    pub locations: Vec<RecordedLocation>,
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
    let merging_namespace = case
        .namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges());
    if let Some(namespace) = merging_namespace {
        return Err(RecordingError::Unordered(namespace.name.clone()));
    }

    let highlight = select_highlight(case, trial, selector)?;
    let traced_key = trace_key_until(
        case,
        trial,
        highlight.namespace,
        highlight.key,
        highlight.period.until,
    );
    Ok(Recording::new(case, trial, &highlight, &traced_key))
}

/// Completes what the selector leaves open, which takes a run of the trial.
fn select_highlight(
    case: &Case,
    trial: u32,
    selector: &RecordingSelector,
) -> Result<Highlight, RecordingError> {
    let period = selector.period.map(|(from, until)| Period { from, until });
    if let Some((namespace, key)) = selector.key
        && let Some(period) = period
    {
        return Ok(Highlight {
            namespace,
            key,
            period,
            read: selector.read.and_then(FeaturedRead::from_selector),
        });
    }

    let (history, flows) = if let Some((namespace, key)) = selector.key {
        (trace_key(case, trial, namespace, key)?.history, Vec::new())
    } else {
        let (result, history) = record_trial(case, trial)?;
        (history, result.flows)
    };

    let candidate = match selector.read {
        Some(read) => highlight_for_read(&history, &read),
        None => pick_typical_flow(&history.failed_flows, &flows)
            .and_then(|flow| highlight::around_flow(&history, &flow)),
    };
    let Some(mut highlight) = candidate.or_else(|| highlight::choose(&history)) else {
        return Err(RecordingError::NoWrites);
    };
    if let Some(period) = period {
        highlight.period = period;
    }
    Ok(highlight)
}

/// The story around the first read that matches; `None` without such a read or a write before it.
fn highlight_for_read(history: &History, selector: &ReadSelector) -> Option<Highlight> {
    let position = match pick(history, selector) {
        SelectedReads::Stale(reads) => reads[0].record,
        SelectedReads::Fresh(position) => position,
        SelectedReads::NoneStale(_) => return None,
    };
    highlight::around(history, &history.records[position])
}

impl Recording {
    fn new(case: &Case, trial: u32, highlight: &Highlight, traced_key: &TracedKey) -> Recording {
        let steps = &traced_key.trace.steps;
        let mut period = highlight.period;
        period.until = period.until.min(trial_end(case, steps));
        let cutoff = truncation_time(steps, period);
        if let Some(cutoff) = cutoff {
            period.until = cutoff;
        }
        let steps = &steps[..steps.partition_point(|step| step.at < period.until)];

        let (messages, requests) = messages::messages(steps, &traced_key.history, period.from);
        let operations = operations::operations(&traced_key.history, steps, &requests, period);
        let featured = highlight.read.and_then(|read| {
            operations.iter().position(|operation| {
                operation.location == read.location.0
                    && operation.begun_ns == read.started_at.signed_nanos()
            })
        });

        let timeline = KeyTimeline::new(&case.namespaces[highlight.namespace], steps);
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
            namespace: case.namespaces[highlight.namespace].name.clone(),
            key: highlight.key.0,
            from_ns: period.from.signed_nanos(),
            until_ns: period.until.signed_nanos(),
            is_cut: cutoff.is_some(),
            locations: locations::locations(case, highlight.namespace),
            stores: stores::stores(&timeline, start, period),
            takeovers: takeovers.collect(),
            messages,
            operations,
            commits: commits(steps, period.from),
            faults: faults::faults(case, highlight.namespace, &traced_key.faults, period),
            featured,
        }
    }
}

/// The duration, or the instant after the last step if operations end later.
fn trial_end(case: &Case, steps: &[TraceStep]) -> Time {
    match steps.last() {
        Some(last) => case.duration.max(last.at + Duration::from_nanos(1)),
        None => case.duration,
    }
}

/// Where a period must end to have at most [`MAX_STEPS`] steps; `None` if it has no more.
fn truncation_time(steps: &[TraceStep], period: Period) -> Option<Time> {
    let first = steps.partition_point(|step| step.at < period.from);
    let first_excess_step = steps.get(first + MAX_STEPS)?;
    (first_excess_step.at < period.until).then_some(first_excess_step.at)
}

/// The newest committed version over time: the one at `from`, and each later one.
fn commits(steps: &[TraceStep], from: Time) -> Vec<(u32, i64)> {
    let mut commits: Vec<(u32, i64)> = Vec::new();
    for step in steps {
        let StepKind::Committed { version } = step.kind else {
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
