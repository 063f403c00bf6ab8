//! Breaks down stale reads by cause.

use edgelag_base::Duration;
use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationCounters;
use edgelag_sim::oracle::Cause;

use super::{CausePoint, StalestRead};
use crate::trials::{EffectiveSample, per_trial};

/// Causes that depend on rarely used features. The breakdown omits them when their count is zero.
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

struct TrialReadCounts<'a> {
    /// Stale read counts, indexed like [`Cause::ALL`].
    by_cause: &'a [u64; Cause::ALL.len()],
    total: u64,
}

/// Breaks down a namespace's stale reads by cause, listing common causes even if they never
/// occurred. Returns an empty list if there were no reads.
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

/// Returns only the causes that occurred, for per-location and per-phase breakdowns.
pub(super) fn observed(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CausePoint> {
    let mut points = overall(trial_counters, sample);
    points.retain(|point| point.count > 0);
    points
}

/// Finds the stalest read across all trials. Staleness is the time since the write that the read
/// missed.
pub(super) fn stalest_read(trial_counters: &[&LocationCounters]) -> Option<StalestRead> {
    let maxima = trial_counters
        .iter()
        .flat_map(|counters| counters.max_stale_by_by_cause.into_iter().zip(Cause::ALL));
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
