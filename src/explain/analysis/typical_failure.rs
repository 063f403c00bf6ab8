//! Explains a typical failed flow or lost update for a run's report. To add little to the run's
//! time, it tests no fixes, and may repeat only the beginning of a trial.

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
use super::typical_read::{MAX_SAMPLED_OPERATIONS, trace_limit};

/// The explanation may simulate this share of the operations of the run.
const BUDGET_FRACTION: f64 = 0.1;
/// It may always simulate this many operations, which take about a tenth of a second.
const MIN_BUDGET: f64 = 100_000.0;
/// One run records the flows, and one traces a key.
const REPLAYS: f64 = 2.0;

/// A finished trial in which to look for a failed flow or a lost update.
#[derive(Clone, Debug)]
pub(crate) struct FailingTrial {
    /// The label of the case.
    case_label: String,
    /// The number of the trial.
    trial: u32,
    /// The client with the greatest share of failed flows, if any failed.
    pub(crate) flow: Option<FlowIx>,
    faults: Vec<FaultPeriod>,
}

impl FailingTrial {
    /// Returns the first trial with a failed flow, or else the first. `None` if replicas merge.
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

    /// Returns an example and the position of its case, unless that would take too long for a run
    /// with this many operations.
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
        if case.sample.is_some() && case.simulated_operations() > MAX_SAMPLED_OPERATIONS {
            return None;
        }

        let replay_fraction =
            (run_operations * BUDGET_FRACTION).max(MIN_BUDGET) / (REPLAYS * case.operations());

        // The beginning of a sampled trial may have no measured flows.
        let mut until = if replay_fraction < 1.0 && case.sample.is_none() {
            let nanos = case.simulated_span().as_nanos() as f64 * replay_fraction;
            case.starts_at() + Duration::from_nanos_f64(nanos)
        } else {
            Time::NEVER
        };

        if self.flow.is_none() {
            // Updates mostly collide on the hottest key, whose trace grows fastest.
            until = case
                .namespace_indices()
                .map(|index| trace_limit(case, index, KeyId(0)))
                .fold(until, Time::min);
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

/// Whether the decisive writes have committed, and all replicas have the one that a read missed.
/// Otherwise the recording may have ended too early to say that they never do.
fn is_complete(explanation: &FlowExplanation) -> bool {
    explanation.earlier.is_none()
        || explanation.steps().all(|step| {
            step.write.is_some() && step.stale.iter().all(ReadHistory::is_fully_replicated)
        })
}
