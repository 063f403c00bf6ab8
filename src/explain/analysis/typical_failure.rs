//! Finds and explains a typical failed flow or lost update for the run report.
//!
//! To keep the overhead low, this module skips fix testing and may replay only a prefix of the
//! trial.

use edgelag_base::{Duration, FlowIx, KeyId, Time};
use edgelag_experiment::CaseTrials;
use edgelag_scenario::Scenario;
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::record_trial_until;

use super::example::Example;
use super::facts::ReadHistory;
use super::flow_explanation::{FlowExplanation, TrialRecording};
use super::flow_selection::{pick_flows, worst_flow};
use super::lost_update::Overwrite;
use super::selection::ReadSelector;
use super::typical_read::{MAX_SAMPLED_OPERATIONS, history_limit, trace_limit};

/// The replay budget, as a fraction of the run's operations.
const BUDGET_FRACTION: f64 = 0.1;
/// The minimum replay budget, in operations (about 100 ms of work).
const MIN_BUDGET: f64 = 100_000.0;
/// An explanation takes one replay to record the flows and another to trace a key.
const REPLAYS: f64 = 2.0;

/// A completed trial to search for a failed flow or lost update.
#[derive(Clone, Debug)]
pub(crate) struct FailingTrial {
    case_label: String,
    trial: u32,
    /// The flow with the highest failure rate, or `None` if no flow failed.
    pub(crate) flow: Option<FlowIx>,
    faults: Vec<FaultPeriod>,
}

impl FailingTrial {
    /// Picks the first trial with a failed flow, falling back to the first trial. Returns `None` if
    /// any namespace merges conflicting writes.
    pub(crate) fn new(trials: &CaseTrials) -> Option<FailingTrial> {
        let has_merging = trials
            .case
            .namespaces
            .iter()
            .any(|namespace| namespace.conflicts.merges());
        if has_merging {
            return None;
        }

        let first_failure = trials
            .trials
            .iter()
            .position(|trial| worst_flow(&trial.flows).is_some());
        let position = first_failure.unwrap_or(0);
        let result = trials.trials.get(position)?;
        Some(FailingTrial {
            flow: worst_flow(&result.flows),
            case_label: trials.case.label.clone(),
            trial: trials.numbers[position],
            faults: result.faults.clone(),
        })
    }

    /// Replays the trial and returns the case index and an example failure. Returns `None` if none
    /// turns up within the replay budget, which scales with `run_operations`.
    pub(crate) fn explain(
        &self,
        scenario: &Scenario,
        run_operations: f64,
    ) -> Option<(usize, Example)> {
        let position = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case_label)?;
        let case = &scenario.cases[position];
        let is_large_sample =
            case.plan.sample.is_some() && case.simulated_operations() > MAX_SAMPLED_OPERATIONS;
        // A fast-forwarded trial's times aren't those in the rest of the report.
        if is_large_sample || case.plan.fast_forward.is_some() {
            return None;
        }

        let replay_fraction =
            (run_operations * BUDGET_FRACTION).max(MIN_BUDGET) / (REPLAYS * case.operations());

        // Don't truncate a sampled trial, since that could cut off every measured flow.
        let mut until = if replay_fraction < 1.0 && case.plan.sample.is_none() {
            let nanos = case.simulated_span().as_nanos() as f64 * replay_fraction;
            case.starts_at() + Duration::from_nanos_f64(nanos)
        } else {
            Time::NEVER
        };

        if self.flow.is_none() {
            // Stop when the history or the hottest key's trace would reach the size limit. That key
            // has the most update conflicts and the fastest-growing trace.
            until = case
                .namespace_indices()
                .map(|index| trace_limit(case, index, KeyId(0)))
                .fold(until.min(history_limit(case)), Time::min);
        }

        let history = record_trial_until(case, self.trial, until);

        let recording = TrialRecording {
            case,
            single_case: &scenario.single_case(position),
            trial: self.trial,
            history: &history,
            faults: &self.faults,
            until,
        };
        let Some(flow) = self.flow else {
            let update = Overwrite::pick(case, &history)?.explain(recording);
            return Some((position, Example::LostUpdate(Box::new(update))));
        };

        let picks = pick_flows(&history.failed_flows, flow, &ReadSelector::default());
        let explanation = FlowExplanation::new(recording, picks.into_iter().next()?);
        (until == Time::NEVER || is_complete(&explanation))
            .then(|| (position, Example::FailedFlow(Box::new(explanation))))
    }
}

/// Returns true if the writes involved in the failure committed and every missed write reached all
/// replicas. A truncated recording can't distinguish a late write from one that never arrives
/// (right-censoring).
fn is_complete(explanation: &FlowExplanation) -> bool {
    explanation.earlier.is_none()
        || explanation.steps().all(|step| {
            step.write.is_some() && step.stale.iter().all(ReadHistory::is_fully_replicated)
        })
}
