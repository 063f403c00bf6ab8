//! Stale reads by cause.

use edgelag_base::Duration;
use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationCounters;
use edgelag_sim::oracle::Cause;

use super::{CausePoint, StalestRead};
use crate::trials::{EffectiveSample, per_trial};

/// These causes need features that few scenarios have, so they are listed only if they occurred.
const RARE_CAUSES: [Cause; 8] = [
    Cause::StaleIfError,
    Cause::LocalCache,
    Cause::LostWrite,
    Cause::ChangeStream,
    Cause::Promotion,
    Cause::WrongClock,
    Cause::Overwritten,
    Cause::PastRead,
];

/// The reads of one trial.
struct TrialReadCounts<'a> {
    /// Stale ones, in the order of [`Cause::ALL`].
    by_cause: &'a [u64; Cause::ALL.len()],
    total: u64,
}

/// The causes over all locations, also the common ones that did not occur; none without reads.
pub(super) fn overall(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CausePoint> {
    let trials = per_trial(trial_counters, |counters| TrialReadCounts {
        by_cause: &counters.causes,
        total: counters.op(OpKind::Read).checked.reads,
    });
    Cause::ALL
        .into_iter()
        .filter_map(|cause| point(cause, &trials, sample))
        .filter(|point| point.count > 0 || !RARE_CAUSES.contains(&point.cause))
        .collect()
}

/// The causes that occurred at one location or in one phase.
pub(super) fn observed(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CausePoint> {
    let mut points = overall(trial_counters, sample);
    points.retain(|point| point.count > 0);
    points
}

/// The stale read that came longest after the write that it missed.
pub(super) fn stalest_read(trial_counters: &[&LocationCounters]) -> Option<StalestRead> {
    let maxima = trial_counters
        .iter()
        .flat_map(|counters| counters.max_overdue_by_cause.into_iter().zip(Cause::ALL));
    let (nanos, cause) = maxima.max().filter(|&(nanos, _)| nanos > 0)?;
    let seconds = Duration::from_nanos(nanos).as_secs_f64();
    Some(StalestRead { seconds, cause })
}

fn point(cause: Cause, trials: &[TrialReadCounts], sample: &EffectiveSample) -> Option<CausePoint> {
    let count = |trial: &TrialReadCounts| trial.by_cause[cause as usize];
    let read_counts = per_trial(trials, |trial| (count(trial), trial.total));
    let stale_read_counts = per_trial(trials, |trial| (count(trial), trial.by_cause.iter().sum()));

    Some(CausePoint {
        cause,
        read_fraction: sample.fraction(MetricName::StaleRate, &read_counts)?,
        stale_read_fraction: sample.fraction(MetricName::StaleRate, &stale_read_counts),
        count: trials.iter().map(count).sum(),
    })
}
