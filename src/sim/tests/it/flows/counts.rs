//! Helpers for reading and asserting on raw flow counters.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowCounters, Merge, StepCounters, TrialResult};
use edgelag_stats::{self as stats};
use edgelag_test_support::lab::agrees_within;

/// One millisecond, in nanoseconds.
pub(super) const MS: u64 = 1_000_000;

/// Returns the counters for the last flow defined in the scenario.
pub(super) fn last_flow(trial: &TrialResult) -> &FlowCounters {
    trial.flows.last().expect("the scenario has a flow")
}

/// Returns the counters for the last flow's final step.
pub(super) fn last_step(trial: &TrialResult) -> &StepCounters {
    last_flow(trial).steps.last().expect("a flow has a step")
}

/// Merges the `last_step` counters from all trials.
pub(super) fn pooled_last_step(trials: &[TrialResult]) -> StepCounters {
    let mut pooled = StepCounters::default();
    for trial in trials {
        pooled.merge(last_step(trial));
    }
    pooled
}

/// Returns how many times the last flow started.
pub(super) fn started_count(trial: &TrialResult) -> u64 {
    last_flow(trial).outcomes().count()
}

/// Returns how many times the last flow failed with `cause`.
pub(super) fn failure_count(trial: &TrialResult, cause: FlowFailure) -> u64 {
    last_flow(trial).outcomes().failed[cause as usize]
}

/// Returns how many times the last flow failed, regardless of cause.
pub(super) fn total_failures(trial: &TrialResult) -> u64 {
    last_flow(trial).outcomes().total_failed()
}

/// Asserts that a ratio estimated from 20 trials is within four standard errors of `expected`.
/// `counts` returns each trial's numerator and denominator.
///
/// The estimate must also be within 10%, so a small, noisy sample can't pass by accident.
#[track_caller]
pub(super) fn assert_ratio(
    label: &str,
    trials: &[TrialResult],
    expected: f64,
    counts: impl Fn(&TrialResult) -> (u64, u64),
) {
    let counts = trials.iter().map(counts);
    let counts: Vec<_> = counts
        .map(|(numerator, denominator)| (numerator as f64, denominator))
        .collect();
    let estimate = stats::ratio_with_interval(&counts).expect("something was counted");
    agrees_within(0.1, label, estimate, expected, 0.0);
}
