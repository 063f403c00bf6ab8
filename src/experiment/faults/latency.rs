//! The mean latency of any group of locations in each phase, which shows who a fault slows down.
//!
//! Percentiles would need a histogram for each location and phase.

use edgelag_model::case::Phase;
use edgelag_model::workload::OpKind;
use edgelag_stats::{SampledEstimate, sampled_ratio};

use crate::trials::phases::phase_trials;
use crate::trials::{CaseTrials, per_trial};

/// The successful operations of one kind, at one location, in one phase.
#[derive(Clone, Debug)]
pub(crate) struct LatencySums {
    pub(crate) phase: Phase,
    pub(crate) location: String,
    pub(crate) op: OpKind,
    /// Their total seconds and their number, for each trial that has the phase.
    trials: Vec<(f64, u64)>,
}

/// For the namespace at this position.
pub(super) fn latency_sums(outcome: &CaseTrials, namespace: usize) -> Vec<LatencySums> {
    let mut all = Vec::new();
    for counted in phase_trials(outcome, namespace) {
        for (position, location) in outcome.case.locations.iter().enumerate() {
            for op in OpKind::ALL {
                let trials = per_trial(&counted.tallies, |tally| {
                    let outcomes = tally.outcomes(Some(position), op);
                    (outcomes.latency as f64 / 1e9, outcomes.answered)
                });
                if trials.iter().any(|&(_, count)| count > 0) {
                    all.push(LatencySums {
                        phase: counted.phase.clone(),
                        location: location.name.clone(),
                        op,
                        trials,
                    });
                }
            }
        }
    }
    all
}

/// The mean in seconds of parts of one phase; `None` if there are none.
pub(crate) fn pooled_mean<'a>(
    mut parts: impl Iterator<Item = &'a LatencySums>,
) -> Option<SampledEstimate> {
    let mut totals = parts.next()?.trials.clone();
    for part in parts {
        for ((seconds, count), (more_seconds, more)) in totals.iter_mut().zip(&part.trials) {
            *seconds += more_seconds;
            *count += more;
        }
    }
    sampled_ratio(&totals)
}
