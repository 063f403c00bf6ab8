//! Turns a trace into animation data. A recording holds every operation, message, and stored
//! version for one key during part of a trial.
//!
//! Timestamps are nanoseconds since the trial started. Locations are indices into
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
pub use stores::{RecordedVersion, Store, StoreKind};

use serde::Serialize;
use thiserror::Error;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_explain::{KeyTimeline, ReadSelector, SelectedReads, pick, pick_typical_flow};
use edgelag_model::case::Case;
use edgelag_sim::{
    History, StepKind, TraceStep, TracedKey, TrialError, record_trial, trace_key, trace_key_until,
};

use highlight::Highlight;
use period::Period;

/// The maximum number of trace steps per recording. Longer recordings are truncated.
pub const MAX_STEPS: usize = 5_000;

/// All activity on one key during part of a trial.
#[derive(Clone, Debug, Serialize)]
pub struct Recording {
    /// The case label, which is empty for a single-case scenario.
    pub(crate) case: String,
    /// The zero-based trial index.
    pub(crate) trial: u32,
    /// The namespace that contains the key.
    pub(crate) namespace: String,
    /// The zero-based key index within the namespace.
    pub(crate) key: u32,
    /// The start time (inclusive).
    pub(crate) from_ns: i64,
    /// The end time (exclusive).
    pub(crate) until_ns: i64,
    /// Whether the recording was truncated at [`MAX_STEPS`] steps.
    pub is_cut: bool,
    /// Every location in the case.
    pub locations: Vec<RecordedLocation>,
    /// Every replica, plus every cache that held the key.
    pub stores: Vec<Store>,
    /// Cross-location messages, sorted by send time.
    pub messages: Vec<RecordedMessage>,
    /// Client operations, sorted by start time.
    pub operations: Vec<RecordedOperation>,
    /// The latest committed version over time, as `(version, commit time)` pairs. The first entry
    /// may predate the recording.
    pub commits: Vec<(u32, i64)>,
    /// The faults that affect the namespace.
    pub faults: Vec<RecordedFault>,
    /// The index in `operations` of the read to highlight: either the selected read or a
    /// representative stale one.
    pub featured: Option<usize>,
    takeovers: Vec<Takeover>,
}

/// A backup's promotion to primary.
#[derive(Clone, Debug, Serialize)]
struct Takeover {
    at_ns: i64,
    /// The new primary, as an index into [`Recording::locations`].
    location: u16,
}

/// The part of a trial to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RecordingSelector {
    /// The key to record. Defaults to one with a representative stale read.
    pub key: Option<(NamespaceIx, KeyId)>,
    /// The start and end times. Defaults to a window around a representative stale read of the key.
    pub period: Option<(Time, Time)>,
    /// Overrides the featured read, using the same matching rules as `edgelag why`. Ignored if
    /// `key` and `period` are both set.
    pub read: Option<ReadSelector>,
}

/// An error that prevents recording a trial.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum RecordingError {
    /// The trial was aborted.
    #[error("{0}")]
    Trial(#[from] TrialError),
    /// No write committed after the warm-up.
    #[error("no write committed after the warm-up, so there is nothing to show")]
    NoWrites,
    /// The named namespace merges concurrent versions, so its versions aren't totally ordered.
    #[error(
        "the replicas of namespace `{0}` merge concurrent versions, so no version is the newest one"
    )]
    Unordered(String),
}

/// Runs `trial` with tracing and records the part that `selector` describes.
///
/// # Errors
/// Fails if any namespace merges concurrent versions. If `selector` omits the key or period, also
/// fails if the trial exceeds a limit or has no writes to show.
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

/// Resolves `selector` to a concrete key, period, and featured read. This costs an extra trial run
/// unless the selector specifies both the key and the period.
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
            read: None,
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

/// Builds a highlight around the read that `edgelag why` would explain first for `selector`.
/// Returns `None` if there is no such read or no write precedes it.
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

/// Returns the trial's exclusive end time: the configured duration, or just past the last step if
/// operations run longer.
fn trial_end(case: &Case, steps: &[TraceStep]) -> Time {
    match steps.last() {
        Some(last) => case.plan.duration.max(last.at + Duration::from_nanos(1)),
        None => case.plan.duration,
    }
}

/// Returns the end time that limits `period` to [`MAX_STEPS`] steps, or `None` if it already fits.
fn truncation_time(steps: &[TraceStep], period: Period) -> Option<Time> {
    let first = steps.partition_point(|step| step.at < period.from);
    let first_excess_step = steps.get(first + MAX_STEPS)?;
    (first_excess_step.at < period.until).then_some(first_excess_step.at)
}

/// Returns `(version, commit time)` pairs: first the newest version committed at or before `from`,
/// then each later commit that raises the highest committed version.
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
