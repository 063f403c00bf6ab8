//! Measures whether the trials saw as much of the random faults as a long run would.

use edgelag_base::NamespaceIx;
use edgelag_model::faults::{Fault, FaultSchedule};

use crate::trials::CaseTrials;

/// Returns the time that the trials spent in a random fault, as a fraction of the expected time, for
/// the fault with the lowest fraction. The result is 0 if one never occurred, and at most 1.
///
/// Counts only the faults that affect `namespace`, or all of them if that is `None`.
pub(crate) fn fault_exposure(trials: &CaseTrials, namespace: Option<NamespaceIx>) -> f64 {
    let faults: Vec<(usize, &Fault)> = match namespace {
        Some(index) => trials.case.faults_affecting(index).collect(),
        None => trials.case.faults.iter().enumerate().collect(),
    };

    let observed = observed_fractions(trials);
    let exposures = faults.into_iter().filter_map(|(position, fault)| {
        let expected = expected_fraction(fault)?;
        Some(observed[position] / expected)
    });
    exposures.fold(1.0, f64::min)
}

/// Returns the long-run fraction of time that `fault` is active, or `None` unless it occurs at random.
fn expected_fraction(fault: &Fault) -> Option<f64> {
    let FaultSchedule::Random { rate, duration } = &fault.schedule else {
        return None;
    };

    // The rate applies only while the fault is inactive.
    let odds = rate.as_per_second() * duration.mean() / 1e9;
    (odds > 0.0).then(|| odds / (1.0 + odds))
}

/// Returns the fraction of the measured time for which each of the case's faults was active.
fn observed_fractions(trials: &CaseTrials) -> Vec<f64> {
    let plan = &trials.case.plan;
    let (start, end) = (plan.warmup.as_nanos(), plan.duration.as_nanos());
    let measured = end.saturating_sub(start) as f64 * trials.trials.len() as f64;

    let mut fractions = vec![0.0; trials.case.faults.len()];
    for period in trials.trials.iter().flat_map(|trial| &trial.faults) {
        let active = period.until.min(end).saturating_sub(period.from.max(start));
        fractions[usize::from(period.fault)] += active as f64 / measured;
    }
    fractions
}
