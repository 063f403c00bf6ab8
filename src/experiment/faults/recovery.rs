//! Recovery from faults: the time until failures and staleness return to normal, and the load on
//! the origin until then.
//!
//! The baseline is the time before a fault, from the end of the warm-up or of the previous fault.
//! The recovery period lasts until the next fault or the horizon. A fault is ignored if another
//! fault is active when it ends, or if no operation started in its baseline.

use super::adjacent::AdjacentFaults;
use crate::trials::{CaseTrials, EffectiveSample};
use edgelag_core::base::{NamespaceIx, Time};
use edgelag_core::case::{Case, MetricName, MetricUnit, Stat};
use edgelag_core::observe::{FaultPeriod, FineSlice, FineTimeline, Merge};
use edgelag_core::stats::{
    CensoredDuration, Estimate, SampledEstimate, sampled_censored, sampled_ratio,
};

/// The recovery of one namespace from one fault in one trial.
#[derive(Clone, Copy, PartialEq, Debug)]
struct FaultRecovery {
    /// The position of the fault in the case's list.
    fault: u16,
    /// The time from the end of the fault until the failure rate is back to the baseline.
    failures: CensoredDuration,
    /// The same for the rate of stale reads.
    stale: CensoredDuration,
    /// The maximum number of read requests to the origin in one timeline interval, after the fault
    /// and before it.
    peak_requests: Option<(u64, u64)>,
}

impl FaultRecovery {
    /// The time until both rates are back to the baseline.
    fn recovery(&self) -> CensoredDuration {
        match (self.failures, self.stale) {
            (CensoredDuration::Complete(failures), CensoredDuration::Complete(stale)) => {
                CensoredDuration::Complete(failures.max(stale))
            }
            (censored, CensoredDuration::Complete(_)) | (_, censored) => censored,
        }
    }
}

/// The recoveries of a namespace from the faults that affect it, by trial.
fn fault_recoveries(outcome: &CaseTrials, namespace: usize) -> Vec<Vec<FaultRecovery>> {
    let affecting = outcome
        .case
        .faults_affecting(NamespaceIx::from_position(namespace));
    let affecting: Vec<u16> = affecting.map(|(at, _)| at as u16).collect();
    let trials = outcome.trials.iter();
    trials
        .map(|trial| {
            let Some(timeline) = &trial.namespaces[namespace].fine_timeline else {
                return Vec::new();
            };
            let periods = trial
                .faults
                .iter()
                .filter(|period| affecting.contains(&period.fault));
            let periods: Vec<FaultPeriod> = periods.copied().collect();
            let (adjacent, buckets) = (
                AdjacentFaults::new(&periods),
                timeline.iter().collect::<Vec<_>>(),
            );
            let recovery =
                |period: &FaultPeriod| fault_recovery(period, &adjacent, &buckets, outcome.case);
            periods.iter().filter_map(recovery).collect()
        })
        .collect()
}

fn fault_recovery(
    period: &FaultPeriod,
    adjacent: &AdjacentFaults,
    buckets: &[(Time, &FineSlice)],
    case: &Case,
) -> Option<FaultRecovery> {
    let baseline_start = case
        .warmup
        .as_nanos()
        .max(adjacent.previous_end(period.from).unwrap_or(0));
    let end = adjacent
        .next_start(period.until)
        .unwrap_or(u64::MAX)
        .min(case.horizon.as_nanos());
    if end <= period.until {
        return None;
    }
    let before = buckets_within(buckets, baseline_start, period.from);
    let after = buckets_within(buckets, period.until, end);
    let mut baseline = FineSlice::default();
    for (_, bucket) in before {
        baseline.merge(bucket);
    }
    if baseline.answered + baseline.failed == 0 || after.len() < FineTimeline::PER_SLICE {
        return None;
    }
    // Times count from the first complete interval after the fault, which can start slightly after
    // its end.
    let since_end = |bucket: &(Time, &FineSlice)| bucket.0.since(after[0].0).as_secs_f64();
    let time_to_baseline = |rate: fn(&FineSlice) -> (u64, u64)| {
        let recovered = after
            .windows(FineTimeline::PER_SLICE)
            .find(|slice| is_at_baseline(slice, rate, rate(&baseline)));
        let censored =
            || CensoredDuration::Censored(since_end(&after[after.len() - FineTimeline::PER_SLICE]));
        recovered.map_or_else(censored, |slice| {
            CensoredDuration::Complete(since_end(&slice[0]))
        })
    };
    Some(FaultRecovery {
        fault: period.fault,
        failures: time_to_baseline(|bucket| (bucket.failed, bucket.answered + bucket.failed)),
        stale: time_to_baseline(|bucket| (bucket.stale, bucket.reads)),
        peak_requests: peak_requests(before, after),
    })
}

/// The maximum number of requests to the origin in one interval, after the fault and before it.
/// Both periods have the same length, because the maximum grows with the number of intervals.
/// `None` without an interval before the fault.
fn peak_requests(
    before: &[(Time, &FineSlice)],
    after: &[(Time, &FineSlice)],
) -> Option<(u64, u64)> {
    let length = before.len().min(after.len());
    let peak = |buckets: &[(Time, &FineSlice)]| {
        buckets
            .windows(FineTimeline::PER_SLICE)
            .map(|slice| slice.iter().map(|(_, bucket)| bucket.origin).sum())
            .max()
    };
    Some((
        peak(&after[..length])?,
        peak(&before[before.len() - length..])?,
    ))
}

/// The intervals that lie completely within a period.
fn buckets_within<'a>(
    buckets: &'a [(Time, &'a FineSlice)],
    from: u64,
    until: u64,
) -> &'a [(Time, &'a FineSlice)] {
    let first = buckets.partition_point(|(at, _)| at.as_nanos() < from);
    // An interval ends where the next one starts.
    let after = buckets
        .partition_point(|(at, _)| at.as_nanos() <= until)
        .saturating_sub(1);
    &buckets[first.min(after)..after]
}

/// Whether a rate exceeds the baseline by at most two standard errors, given the current number of
/// operations.
fn is_at_baseline(
    slice: &[(Time, &FineSlice)],
    rate: fn(&FineSlice) -> (u64, u64),
    baseline: (u64, u64),
) -> bool {
    let mut sum = FineSlice::default();
    for (_, bucket) in slice {
        sum.merge(bucket);
    }
    let (hits, total) = rate(&sum);
    if total == 0 {
        return baseline.1 == 0;
    }
    let expected = baseline.0 as f64 / baseline.1.max(1) as f64;
    let error = (expected * (1.0 - expected) / total as f64).sqrt();
    hits as f64 / total as f64 <= expected + 2.0 * error
}

edgelag_core::named! {
    /// A metric of `recovery.csv`.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum RecoveryMetric {
        /// The share of faults with a complete recovery.
        Recovered = "recovered",
        /// The time until both failures and stale reads are back to the baseline.
        Time = "recovery",
        /// The time until failures are back to the baseline.
        TimeOfFailures = "recovery_failures",
        /// The time until stale reads are back to the baseline.
        TimeOfStaleReads = "recovery_stale",
        /// The peak of requests to the replicas after a fault, divided by the peak before it.
        OriginSurge = "origin_surge",
    }
}

impl RecoveryMetric {
    /// The unit of its values.
    pub fn unit(self) -> MetricUnit {
        self.in_summary().definition().unit
    }

    /// The metric of the summary that it equals or is a part of.
    pub(crate) fn in_summary(self) -> MetricName {
        match self {
            RecoveryMetric::Recovered => MetricName::Recovered,
            RecoveryMetric::Time
            | RecoveryMetric::TimeOfFailures
            | RecoveryMetric::TimeOfStaleReads => MetricName::Recovery,
            RecoveryMetric::OriginSurge => MetricName::OriginSurge,
        }
    }
}

/// A statistic of a metric of recovery.
pub(crate) struct RecoveryEstimate {
    pub(crate) metric: RecoveryMetric,
    pub(crate) stat: Stat,
    pub(crate) sampled: SampledEstimate,
}

/// The metrics of recovery over all faults: the share of faults with a complete recovery, the
/// recovery time, and the surge of requests to the origin after the fault that causes the largest
/// one.
pub(crate) fn recovery_estimates(outcome: &CaseTrials, namespace: usize) -> Vec<RecoveryEstimate> {
    let trials = fault_recoveries(outcome, namespace);
    let surges = by_fault(outcome.case, &trials)
        .into_iter()
        .filter_map(|(_, trials)| origin_surge(&trials));
    let largest = surges.max_by(|a, b| {
        a.sampled
            .estimate
            .value
            .total_cmp(&b.sampled.estimate.value)
    });
    let trials: Vec<Vec<&FaultRecovery>> =
        trials.iter().map(|trial| trial.iter().collect()).collect();
    recovered_and_times(&trials).chain(largest).collect()
}

fn recovered_and_times(trials: &[Vec<&FaultRecovery>]) -> impl Iterator<Item = RecoveryEstimate> {
    let times = recovery_times(
        RecoveryMetric::Time,
        &[Stat::P50, Stat::P90, Stat::Max],
        trials,
        FaultRecovery::recovery,
    );
    recovered(trials).into_iter().chain(times)
}

/// The surge of requests to the origin after a fault.
fn origin_surge(trials: &[Vec<&FaultRecovery>]) -> Option<RecoveryEstimate> {
    let peaks = trials.iter().map(|trial| {
        let peaks = trial.iter().filter_map(|recovery| recovery.peak_requests);
        peaks.fold((0.0, 0), |sum, (after, before)| {
            (sum.0 + after as f64, sum.1 + before)
        })
    });
    let sampled = sampled_ratio(&peaks.collect::<Vec<_>>())?;
    Some(RecoveryEstimate {
        metric: RecoveryMetric::OriginSurge,
        stat: Stat::Mean,
        sampled,
    })
}

/// The recoveries from each fault, by trial. Faults with the same name are combined.
fn by_fault<'t>(
    case: &Case,
    trials: &'t [Vec<FaultRecovery>],
) -> Vec<(usize, Vec<Vec<&'t FaultRecovery>>)> {
    let name = |fault: usize| case.faults[fault].name.as_str();
    let firsts = (0..case.faults.len())
        .filter(|&fault| !(0..fault).any(|before| name(before) == name(fault)));
    let of_fault = |first: usize| {
        let is_same = |recovery: &&FaultRecovery| name(usize::from(recovery.fault)) == name(first);
        (
            first,
            trials
                .iter()
                .map(|trial| trial.iter().filter(is_same).collect())
                .collect(),
        )
    };
    firsts.map(of_fault).collect()
}

/// The share of faults with a complete recovery. Faults of one trial are not independent, so only
/// trials count as observations.
fn recovered(trials: &[Vec<&FaultRecovery>]) -> Option<RecoveryEstimate> {
    let count = |trial: &Vec<&FaultRecovery>| {
        let recovered = trial
            .iter()
            .filter(|recovery| matches!(recovery.recovery(), CensoredDuration::Complete(_)));
        (recovered.count() as u64, trial.len() as u64)
    };
    let sample =
        EffectiveSample::of_trials(trials.iter().filter(|trial| !trial.is_empty()).count());
    let sampled = sample.sampled_share(
        MetricName::Recovered,
        &trials.iter().map(count).collect::<Vec<_>>(),
    );
    sampled.map(|sampled| RecoveryEstimate {
        metric: RecoveryMetric::Recovered,
        stat: Stat::Rate,
        sampled,
    })
}

/// Statistics of recovery times that are censored by the next fault or the horizon.
fn recovery_times(
    metric: RecoveryMetric,
    stats: &[Stat],
    trials: &[Vec<&FaultRecovery>],
    of: fn(&FaultRecovery) -> CensoredDuration,
) -> Vec<RecoveryEstimate> {
    let durations: Vec<Vec<CensoredDuration>> = trials
        .iter()
        .map(|trial| trial.iter().map(|recovery| of(recovery)).collect())
        .collect();
    let quantiles = sampled_censored(&durations, &[0.5, 0.9]);
    let longest = quantiles.first().map(|quantile| {
        let seconds = |duration: &CensoredDuration| match duration {
            CensoredDuration::Complete(seconds) => *seconds,
            CensoredDuration::Censored(_) => f64::INFINITY,
        };
        let value = durations.iter().flatten().map(seconds).fold(0.0, f64::max);
        SampledEstimate::without_variation(Estimate {
            value,
            interval: None,
            ..quantile.estimate
        })
    });
    let all = [Stat::P50, Stat::P90, Stat::Max]
        .into_iter()
        .zip(quantiles.into_iter().chain(longest));
    let selected = all.filter(|(stat, _)| stats.contains(stat));
    selected
        .map(|(stat, sampled)| RecoveryEstimate {
            metric,
            stat,
            sampled,
        })
        .collect()
}

/// One metric of the recovery from one fault.
#[derive(Clone, PartialEq, Debug)]
pub struct Recovery {
    /// The name of the fault in the scenario.
    pub fault: String,
    /// The kind of the fault, as in tables.
    pub kind: &'static str,
    /// What was measured, which also determines the unit.
    pub metric: RecoveryMetric,
    /// The statistic over the occurrences.
    pub stat: Stat,
    /// The estimate over all occurrences of the fault.
    pub estimate: Estimate,
}

/// The recovery of a namespace from each fault; faults with the same name are combined.
pub(crate) fn recoveries(outcome: &CaseTrials, namespace: usize) -> Vec<Recovery> {
    let trials = fault_recoveries(outcome, namespace);
    let mut recoveries = Vec::new();
    for (at, of_fault) in by_fault(outcome.case, &trials) {
        let fault = &outcome.case.faults[at];
        let parts = recovery_times(
            RecoveryMetric::TimeOfFailures,
            &[Stat::P50],
            &of_fault,
            |recovery| recovery.failures,
        )
        .into_iter()
        .chain(recovery_times(
            RecoveryMetric::TimeOfStaleReads,
            &[Stat::P50],
            &of_fault,
            |recovery| recovery.stale,
        ));
        let metrics = recovered_and_times(&of_fault)
            .chain(origin_surge(&of_fault))
            .chain(parts);
        recoveries.extend(metrics.map(|metric| {
            let RecoveryEstimate {
                metric,
                stat,
                sampled,
            } = metric;
            Recovery {
                fault: fault.name.clone(),
                kind: fault.kind,
                metric,
                stat,
                estimate: sampled.estimate,
            }
        }));
    }
    recoveries
}
