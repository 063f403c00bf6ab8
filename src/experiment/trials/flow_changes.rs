//! Counts the changes that put a flow to the test. A read can miss the version that it requires
//! only after one, however many flows there are.

use edgelag_model::case::{Case, Flow, ItemKey};
use edgelag_sim::counters::{FlowCounters, TrialResult};

use super::case_trials::{CaseTrials, per_trial};

/// For each trial, the measured changes of the keys whose versions the flow compares. Of several
/// comparisons, that with the fewest changes counts. `None` if it compares nothing that changes.
pub(crate) fn changes_per_trial(trials: &CaseTrials, flow: &Flow) -> Option<Vec<u64>> {
    let case = trials.case;

    let comparisons = (0..flow.steps.len()).filter_map(|index| case.compared_keys(flow, index));
    comparisons
        .map(|keys| per_trial(&trials.trials, |trial| count_changes(case, trial, keys)))
        .min_by_key(|counts| counts.iter().sum::<u64>())
}

/// How often both keys were written together. They may be the same key.
fn count_changes(case: &Case, trial: &TrialResult, [first, second]: [ItemKey; 2]) -> u64 {
    if first == second && case.has_non_flow_writers(first.origin) {
        // Their writes go to all keys of an item.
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

/// The number of flows for which the step at this position succeeded.
fn count_flows_past_step(counters: &FlowCounters, step: usize) -> u64 {
    let failed_later: u64 = counters.steps[step + 1..]
        .iter()
        .flat_map(|step| step.failed)
        .sum();
    counters.outcomes().succeeded + failed_later
}
