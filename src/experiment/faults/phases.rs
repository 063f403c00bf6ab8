//! Operations before, during and after faults. A mean over the whole run depends on its horizon;
//! these figures do not.
//!
//! They come from short intervals of time after the warm-up. Intervals that a fault covers only in
//! part are left out, except if the fault covers no whole interval. The time between two faults
//! counts as after the first.

use super::intervals::FaultInterval;
use crate::trials::CaseTrials;
use edgelag_core::observe::{FineSlice, Merge};
use edgelag_core::stats::{Estimate, ratio};

/// The figures of one phase, over all trials. `None` without such operations.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultPhase {
    /// `before`, `during` or `after`.
    pub name: &'static str,
    /// Answered operations per second.
    pub throughput: Option<Estimate>,
    /// The share of answered reads.
    pub reads_answered: Option<Estimate>,
    /// The share of answered writes, updates and deletes.
    pub writes_answered: Option<Estimate>,
    /// The share of stale reads.
    pub stale: Option<Estimate>,
    /// The mean latency of reads in seconds.
    pub read_latency: Option<Estimate>,
}

const PHASES: [&str; 3] = ["before", "during", "after"];

/// A start and an end in seconds.
type Period = (f64, f64);

/// Ends of intervals are rounded by less than this.
const ROUNDING: f64 = 1e-6;

/// The phases of a namespace. Empty if no measured operation began during a fault.
pub(crate) fn fault_phases(
    outcome: &CaseTrials,
    namespace: usize,
    faults: &[FaultInterval],
) -> Vec<FaultPhase> {
    let trials = outcome
        .numbers
        .iter()
        .zip(&outcome.trials)
        .filter_map(|(&number, trial)| {
            let timeline = trial.namespaces[namespace].fine_timeline.as_ref()?;
            let is_own = |fault: &&FaultInterval| fault.trial.is_none_or(|other| other == number);
            let faults: Vec<Period> = faults
                .iter()
                .filter(is_own)
                .map(|fault| (fault.from, fault.to))
                .collect();
            let seconds = |time: edgelag_core::base::Time| time.as_nanos() as f64 / 1e9;
            let starts: Vec<(f64, FineSlice)> = timeline
                .iter()
                .map(|(at, bucket)| (seconds(at), *bucket))
                .collect();
            let ends = starts
                .iter()
                .skip(1)
                .map(|(at, _)| *at)
                .chain([seconds(outcome.case.horizon)]);
            let intervals = starts
                .iter()
                .zip(ends)
                .map(|(&(from, bucket), to)| ((from, to), bucket));
            let measured_from = seconds(outcome.case.warmup);
            let measured = intervals.filter(|((from, _), _)| *from >= measured_from - ROUNDING);
            Some(totals(&measured.collect::<Vec<_>>(), &faults))
        });
    let trials: Vec<[(f64, FineSlice); 3]> = trials.collect();
    if trials
        .iter()
        .all(|phases| phases[1].1.answered + phases[1].1.failed == 0)
    {
        return Vec::new();
    }
    let phase = |(at, name): (usize, &'static str)| {
        let share = |part: fn(&FineSlice) -> f64, of: fn(&FineSlice) -> u64| {
            ratio(
                &trials
                    .iter()
                    .map(|phases| (part(&phases[at].1), of(&phases[at].1)))
                    .collect::<Vec<_>>(),
            )
        };
        let per_second =
            |(seconds, bucket): &(f64, FineSlice)| (bucket.answered as f64 / seconds, 1);
        let lasting = trials
            .iter()
            .map(|phases| &phases[at])
            .filter(|(seconds, _)| *seconds > 0.0);
        FaultPhase {
            name,
            throughput: ratio(&lasting.map(per_second).collect::<Vec<_>>()),
            reads_answered: share(
                |it| it.answered_reads as f64,
                |it| it.answered_reads + it.failed_reads,
            ),
            writes_answered: share(|it| it.written as f64, |it| it.written + it.failed_writes),
            stale: share(|it| it.stale as f64, |it| it.reads),
            read_latency: share(|it| it.waited as f64 / 1e9, |it| it.answered_reads),
        }
    };
    PHASES.into_iter().enumerate().map(phase).collect()
}

/// The duration in seconds and the operations of each phase of a trial.
fn totals(intervals: &[(Period, FineSlice)], faults: &[Period]) -> [(f64, FineSlice); 3] {
    let covers = |fault: &Period, interval: &Period| {
        fault.0 <= interval.0 + ROUNDING && interval.1 <= fault.1 + ROUNDING
    };
    let overlaps = |fault: &Period, interval: &Period| {
        fault.0 + ROUNDING < interval.1 && interval.0 + ROUNDING < fault.1
    };
    let is_short = |fault: &&Period| {
        !intervals
            .iter()
            .any(|(interval, _)| covers(fault, interval))
    };
    let short: Vec<Period> = faults.iter().filter(is_short).copied().collect();
    let mut totals = [(0.0, FineSlice::default()); 3];
    for (interval, bucket) in intervals {
        let is_during = faults.iter().any(|fault| covers(fault, interval))
            || short.iter().any(|fault| overlaps(fault, interval));
        let phase = match () {
            () if is_during => 1,
            () if faults.iter().any(|fault| overlaps(fault, interval)) => continue,
            () if faults.iter().any(|fault| fault.1 <= interval.0 + ROUNDING) => 2,
            () => 0,
        };
        totals[phase].0 += interval.1 - interval.0;
        totals[phase].1.merge(bucket);
    }
    totals
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Intervals of 10 s, each with another number of operations. The fault from 10 s to 31 s
    /// covers two whole intervals and the beginning of a third one, which is left out. A fault
    /// within one interval counts for all of it.
    #[test]
    fn each_interval_belongs_to_one_phase() {
        let interval = |at: u64| {
            let from = 10.0 * at as f64;
            (
                (from, from + 10.0),
                FineSlice {
                    answered: 10_u64.pow(at as u32),
                    ..FineSlice::default()
                },
            )
        };
        let intervals: Vec<_> = (0..5).map(interval).collect();
        let answered =
            |faults: &[Period]| totals(&intervals, faults).map(|(_, bucket)| bucket.answered);
        assert_eq!(answered(&[(10.0, 31.0)]), [1, 110, 10_000]);
        assert_eq!(answered(&[(33.0, 34.0)]), [111, 1_000, 10_000]);
        assert_eq!(answered(&[]), [11_111, 0, 0]);
    }
}
