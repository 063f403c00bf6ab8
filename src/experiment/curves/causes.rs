//! Stale reads by cause.

use edgelag_base::Duration;
use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationTally;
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
struct Counts<'a> {
    /// Stale ones, in the order of [`Cause::ALL`].
    by_cause: &'a [u64; Cause::ALL.len()],
    all: u64,
}

/// The causes over all locations, also the common ones that did not occur; none without reads.
pub(super) fn everywhere(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CausePoint> {
    let trials = per_trial(tallies, |tally| Counts {
        by_cause: &tally.causes,
        all: tally.op(OpKind::Read).checked.reads,
    });
    Cause::ALL
        .into_iter()
        .filter_map(|cause| point(cause, &trials, sample))
        .filter(|point| point.count > 0 || !RARE_CAUSES.contains(&point.cause))
        .collect()
}

/// The causes that occurred at one location or in one phase.
pub(super) fn observed(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CausePoint> {
    let mut points = everywhere(tallies, sample);
    points.retain(|point| point.count > 0);
    points
}

/// The stale read that came longest after the write that it missed.
pub(super) fn stalest_read(tallies: &[&LocationTally]) -> Option<StalestRead> {
    let of_trials = tallies
        .iter()
        .flat_map(|it| it.max_overdue_by_cause.into_iter().zip(Cause::ALL));
    let (nanos, cause) = of_trials.max().filter(|&(nanos, _)| nanos > 0)?;
    let seconds = Duration::from_nanos(nanos).as_secs_f64();
    Some(StalestRead { seconds, cause })
}

fn point(cause: Cause, trials: &[Counts], sample: &EffectiveSample) -> Option<CausePoint> {
    let count = |trial: &Counts| trial.by_cause[cause as usize];
    let of_reads = per_trial(trials, |trial| (count(trial), trial.all));
    let of_stale = per_trial(trials, |trial| (count(trial), trial.by_cause.iter().sum()));

    Some(CausePoint {
        cause,
        of_reads: sample.share(MetricName::StaleRate, &of_reads)?,
        of_stale: sample.share(MetricName::StaleRate, &of_stale),
        count: trials.iter().map(count).sum(),
    })
}
