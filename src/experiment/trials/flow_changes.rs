//! Counts the data changes that exercise a flow. A read can miss its required version only after a
//! change, so the change count caps the effective sample size, no matter how often the flow runs.

use edgelag_model::case::{Case, Flow, ItemKey};
use edgelag_sim::counters::{FlowCounters, TrialResult};

use super::case_trials::{CaseTrials, per_trial};

/// Counts each trial's measured changes to the keys that `flow` compares. If the flow compares
/// several key pairs, uses the pair with the fewest changes. Returns `None` if no compared key can
/// change.
pub(crate) fn changes_per_trial(trials: &CaseTrials, flow: &Flow) -> Option<Vec<u64>> {
    let case = trials.case;

    let comparisons = (0..flow.steps.len()).filter_map(|index| case.compared_keys(flow, index));
    comparisons
        .map(|keys| per_trial(&trials.trials, |trial| count_changes(case, trial, keys)))
        .min_by_key(|counts| counts.iter().sum::<u64>())
}

/// Counts the updates to an item that wrote both keys. `first` may equal `second`.
fn count_changes(case: &Case, trial: &TrialResult, [first, second]: [ItemKey; 2]) -> u64 {
    if first == second && case.has_non_flow_writers(first.origin) {
        // Non-flow writers spread their writes across all of an item's keys.
        return trial.namespaces[first.origin].commits / u64::from(first.keys_per_item);
    }

    let mut changes = 0;
    for (index, flow) in case.indexed_flows() {
        if let (Some(a), Some(b)) = (
            flow.first_step_writing(first),
            flow.first_step_writing(second),
        ) {
            changes += count_flows_past_step(&trial.flows[index], a.max(b));
        }
    }
    changes
}

/// Counts the flows that successfully completed the step at index `step`.
fn count_flows_past_step(counters: &FlowCounters, step: usize) -> u64 {
    let failed_later: u64 = counters.steps[step + 1..]
        .iter()
        .flat_map(|step| step.failed)
        .sum();
    counters.outcomes().succeeded + failed_later
}
