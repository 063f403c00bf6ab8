//! Estimates of the recovery from faults: the time until failures and staleness return to normal,
//! and the load on the replicas until then. `baseline.rs` measures each occurrence.

use indexmap::IndexMap;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{MetricName, Stat, Unit};
use edgelag_model::faults::Fault;
use edgelag_stats::{CensoredDuration, Estimate, SampledEstimate, sampled_censored, sampled_ratio};

use super::baseline::{FaultRecovery, fault_recoveries};
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

edgelag_base::named! {
    /// A metric of `recovery.csv`.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum RecoveryMetric {
        /// The share of faults with a complete recovery.
        Recovered = "recovered",
        /// The time until failures, stale reads, latency and origin requests are back to the
        /// baseline.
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
    pub fn unit(self) -> Unit {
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

/// The recovery of the namespace at this position from all faults together: the share of complete
/// recoveries, their times, and the largest surge of requests to the replicas that any fault
/// causes.
pub(crate) fn recovery_estimates(outcome: &CaseTrials, namespace: usize) -> Vec<RecoveryEstimate> {
    let all = Occurrences::new(outcome, namespace);

    let by_fault = all.by_fault(&outcome.case.faults);
    let surges = by_fault
        .iter()
        .filter_map(|named| named.occurrences.origin_surge());
    let largest_surge = surges.max_by(|a, b| {
        let value = a.sampled.estimate.value;
        value.total_cmp(&b.sampled.estimate.value)
    });

    let mut estimates = Vec::from_iter(all.recovered());
    estimates.extend(all.times());
    estimates.extend(largest_surge);
    estimates
}

/// The recovery of the namespace at this position from each fault. Faults with the same name are
/// combined.
pub(crate) fn recoveries(outcome: &CaseTrials, namespace: usize) -> Vec<Recovery> {
    let all = Occurrences::new(outcome, namespace);

    let mut recoveries = Vec::new();
    for NamedFault { fault, occurrences } in all.by_fault(&outcome.case.faults) {
        let failures = occurrences.median(RecoveryMetric::TimeOfFailures, |one| one.failures);
        let stale = occurrences.median(RecoveryMetric::TimeOfStaleReads, |one| one.stale);

        let mut estimates = Vec::from_iter(occurrences.recovered());
        estimates.extend(occurrences.times());
        estimates.extend(occurrences.origin_surge());
        estimates.extend(failures);
        estimates.extend(stale);

        for estimate in estimates {
            recoveries.push(Recovery {
                fault: fault.name.clone(),
                kind: fault.kind.name(),
                metric: estimate.metric,
                stat: estimate.stat,
                estimate: estimate.sampled.estimate,
            });
        }
    }
    recoveries
}

/// The occurrences of faults whose recovery could be measured.
struct Occurrences {
    by_trial: Vec<Vec<FaultRecovery>>,
}

/// The occurrences of all faults that have one name.
struct NamedFault<'a> {
    /// The first fault with this name.
    fault: &'a Fault,
    occurrences: Occurrences,
}

impl Occurrences {
    fn new(outcome: &CaseTrials, namespace: usize) -> Occurrences {
        let namespace = NamespaceIx::from_position(namespace);
        Occurrences {
            by_trial: per_trial(&outcome.trials, |trial| {
                fault_recoveries(outcome.case, trial, namespace)
            }),
        }
    }

    /// Divides them by the names of their faults, in the order of `faults`.
    fn by_fault<'a>(&self, faults: &'a [Fault]) -> Vec<NamedFault<'a>> {
        let mut by_name: IndexMap<&str, NamedFault> = IndexMap::new();
        for fault in faults {
            by_name.entry(&fault.name).or_insert_with(|| {
                let by_trial = vec![Vec::new(); self.by_trial.len()];
                let occurrences = Occurrences { by_trial };
                NamedFault { fault, occurrences }
            });
        }

        for (trial, recoveries) in self.by_trial.iter().enumerate() {
            for &recovery in recoveries {
                let named = &mut by_name[faults[recovery.fault].name.as_str()];
                named.occurrences.by_trial[trial].push(recovery);
            }
        }
        by_name.into_values().collect()
    }

    /// The share of occurrences with a complete recovery. Those of one trial are not independent,
    /// so only trials count as observations.
    fn recovered(&self) -> Option<RecoveryEstimate> {
        let counts = per_trial(&self.by_trial, |recoveries| {
            let complete = recoveries
                .iter()
                .filter(|recovery| matches!(recovery.time(), CensoredDuration::Complete(_)));
            (complete.count() as u64, recoveries.len() as u64)
        });

        let with_faults = self.by_trial.iter().filter(|trial| !trial.is_empty());
        let sample = EffectiveSample::from_trials(with_faults.count());
        Some(RecoveryEstimate {
            metric: RecoveryMetric::Recovered,
            stat: Stat::Rate,
            sampled: sample.sampled_share(MetricName::Recovered, &counts)?,
        })
    }

    /// The p50, the p90 and the maximum of the time until a complete recovery. The next fault and
    /// the duration censor the times.
    fn times(&self) -> Vec<RecoveryEstimate> {
        let durations = self.durations(FaultRecovery::time);
        let mut statistics = sampled_censored(&durations, &[0.5, 0.9]);
        let Some(median) = statistics.first() else {
            return Vec::new();
        };

        let mut longest: f64 = 0.0;
        for duration in durations.iter().flatten() {
            longest = match *duration {
                CensoredDuration::Complete(seconds) => longest.max(seconds),
                CensoredDuration::Censored(_) => f64::INFINITY,
            };
        }
        statistics.push(SampledEstimate::without_variation(Estimate {
            value: longest,
            interval: None,
            ..median.estimate
        }));

        [Stat::P50, Stat::P90, Stat::Max]
            .into_iter()
            .zip(statistics)
            .map(|(stat, sampled)| RecoveryEstimate {
                metric: RecoveryMetric::Time,
                stat,
                sampled,
            })
            .collect()
    }

    fn median(
        &self,
        metric: RecoveryMetric,
        time: fn(&FaultRecovery) -> CensoredDuration,
    ) -> Option<RecoveryEstimate> {
        Some(RecoveryEstimate {
            metric,
            stat: Stat::P50,
            sampled: sampled_censored(&self.durations(time), &[0.5]).pop()?,
        })
    }

    fn durations(
        &self,
        time: fn(&FaultRecovery) -> CensoredDuration,
    ) -> Vec<Vec<CensoredDuration>> {
        per_trial(&self.by_trial, |trial| trial.iter().map(time).collect())
    }

    /// The peak of requests to the replicas after the faults, divided by the peak before them.
    fn origin_surge(&self) -> Option<RecoveryEstimate> {
        let sums = per_trial(&self.by_trial, |recoveries| {
            let mut after = 0.0;
            let mut before = 0;
            for peaks in recoveries.iter().filter_map(|one| one.origin_peaks) {
                after += peaks.after as f64;
                before += peaks.before;
            }
            (after, before)
        });

        Some(RecoveryEstimate {
            metric: RecoveryMetric::OriginSurge,
            stat: Stat::Mean,
            sampled: sampled_ratio(&sums)?,
        })
    }
}
