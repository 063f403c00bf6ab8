//! Reads the raw counts of flows, and compares them with expected values.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowCounters, Merge, StepCounters, TrialResult};
use edgelag_stats::{self as stats};
use edgelag_test_support::lab::agrees_within;

/// Nanoseconds of a millisecond.
pub(super) const MS: u64 = 1_000_000;

/// The tally of the flow that the scenario names last.
pub(super) fn last_flow(trial: &TrialResult) -> &FlowCounters {
    trial.flows.last().expect("the scenario has a flow")
}

/// The last step of that flow.
pub(super) fn last_step(trial: &TrialResult) -> &StepCounters {
    last_flow(trial).steps.last().expect("a flow has a step")
}

/// The last step of the last flow, over all trials.
pub(super) fn pooled_last_step(trials: &[TrialResult]) -> StepCounters {
    let mut pooled = StepCounters::default();
    for trial in trials {
        pooled.merge(last_step(trial));
    }
    pooled
}

/// How many of the last flow there were.
pub(super) fn started_count(trial: &TrialResult) -> u64 {
    last_flow(trial).outcomes().count()
}

/// How many of the last flow failed for this cause.
pub(super) fn failure_count(trial: &TrialResult, cause: FlowFailure) -> u64 {
    last_flow(trial).outcomes().failed[cause as usize]
}

/// How many of the last flow failed for any cause.
pub(super) fn total_failures(trial: &TrialResult) -> u64 {
    last_flow(trial).outcomes().total_failed()
}

/// Asserts that the ratio of two counts agrees with a value within four standard errors of the 20
/// trials. It must also lie within 10%, so that too few flows cannot pass for agreement.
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
