//! Reads the raw counts of flows, and compares them with expected values.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowTally, Merge, Observations, StepTally};
use edgelag_stats::{self as stats};
use edgelag_test_support::lab::agrees_within;

/// Nanoseconds of a millisecond.
pub(super) const MS: u64 = 1_000_000;

/// The tally of the flow that the scenario names last.
pub(super) fn last_flow(trial: &Observations) -> &FlowTally {
    trial.flows.last().expect("the scenario has a flow")
}

/// The last step of that flow.
pub(super) fn last_step(trial: &Observations) -> &StepTally {
    last_flow(trial).steps.last().expect("a flow has a step")
}

/// The last step of the last flow, over all trials.
pub(super) fn pooled_last_step(trials: &[Observations]) -> StepTally {
    let mut pooled = StepTally::default();
    for trial in trials {
        pooled.merge(last_step(trial));
    }
    pooled
}

/// How many of the last flow there were.
pub(super) fn begun(trial: &Observations) -> u64 {
    last_flow(trial).outcomes().count()
}

/// How many of the last flow failed for this cause.
pub(super) fn failed(trial: &Observations, cause: FlowFailure) -> u64 {
    last_flow(trial).outcomes().failed[cause as usize]
}

/// How many of the last flow failed for any cause.
pub(super) fn all_failed(trial: &Observations) -> u64 {
    last_flow(trial).outcomes().all_failed()
}

/// Asserts that the ratio of two counts agrees with a value within four standard errors of the 20
/// trials. It must also lie within 10%, so that too few flows cannot pass for agreement.
#[track_caller]
pub(super) fn assert_ratio(
    what: &str,
    trials: &[Observations],
    expected: f64,
    counts: impl Fn(&Observations) -> (u64, u64),
) {
    let counts = trials.iter().map(counts);
    let counts: Vec<_> = counts.map(|(part, all)| (part as f64, all)).collect();
    let estimate = stats::ratio(&counts).expect("something was counted");
    agrees_within(0.1, what, estimate, expected, 0.0);
}
