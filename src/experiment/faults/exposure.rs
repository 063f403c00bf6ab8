//! Measures whether the trials saw as much of the random faults as a long run would.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::MetricKey;
use edgelag_model::faults::{Fault, FaultSchedule};

use crate::trials::CaseTrials;

/// How much the trials saw of the random faults, as a fraction of the expected amount, for the fault
/// with the lowest fraction. Each value is 0 if a fault was never seen, and at most 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct FaultExposure {
    /// The measured time in a fault. Any part of an outage shows how slow requests get.
    time: f64,
    /// The squared durations of the occurrences that were measured from start to end. An outage that
    /// is twice as long delays twice as many writes for twice as long, and a replica may serve its old
    /// values only once it's back.
    lag: f64,
}

impl FaultExposure {
    /// Measures the exposure to the faults that affect `namespace`, or to all of them if that is `None`.
    pub(crate) fn new(trials: &CaseTrials, namespace: Option<NamespaceIx>) -> FaultExposure {
        let faults: Vec<(usize, &Fault)> = match namespace {
            Some(index) => trials.case.faults_affecting(index).collect(),
            None => trials.case.faults.iter().enumerate().collect(),
        };

        let observed = Amounts::observed(trials);
        let mut exposure = FaultExposure {
            time: 1.0,
            lag: 1.0,
        };
        for (position, fault) in faults {
            if let Some(expected) = Amounts::expected(fault) {
                exposure.time = exposure.time.min(observed[position].time / expected.time);
                exposure.lag = exposure.lag.min(observed[position].lag / expected.lag);
            }
        }
        exposure
    }

    /// Returns the exposure that counts for `metric`, from 0 to 1.
    pub(crate) fn for_metric(self, metric: MetricKey) -> f64 {
        if metric.depends_on_missed_writes(false) {
            self.lag
        } else {
            self.time
        }
    }
}

/// The two sums that [`FaultExposure`] compares, for one fault and per measured nanosecond.
#[derive(Clone, Copy, Default)]
struct Amounts {
    time: f64,
    lag: f64,
}

impl Amounts {
    /// Returns the long-run amounts, or `None` unless `fault` occurs at random.
    fn expected(fault: &Fault) -> Option<Amounts> {
        let FaultSchedule::Random { rate, duration } = &fault.schedule else {
            return None;
        };

        // The rate applies only while the fault is inactive.
        let odds = rate.as_per_second() * duration.mean() / 1e9;
        let time = odds / (1.0 + odds);
        (odds > 0.0).then(|| Amounts {
            time,
            lag: time * duration.length_biased_mean(Duration::MAX),
        })
    }

    /// Returns the amounts in the trials, for each of the case's faults.
    fn observed(trials: &CaseTrials) -> Vec<Amounts> {
        let plan = &trials.case.plan;
        let (start, end) = (plan.warmup.as_nanos(), plan.duration.as_nanos());
        let measured = end.saturating_sub(start) as f64 * trials.trials.len() as f64;

        let mut amounts = vec![Amounts::default(); trials.case.faults.len()];
        for period in trials.trials.iter().flat_map(|trial| &trial.faults) {
            let active = period.until.min(end).saturating_sub(period.from.max(start)) as f64;
            let sums = &mut amounts[usize::from(period.fault)];
            sums.time += active / measured;
            if start < period.from && period.until < end {
                sums.lag += active * active / measured;
            }
        }
        amounts
    }
}
