//! Explains one typical failed flow for the report page of a run. It takes little time compared
//! with the run: it tests no fixes, and may repeat only the beginning of a trial.

use edgelag_base::{Duration, FlowIx, Time};
use edgelag_experiment::CaseTrials;
use edgelag_scenario::Scenario;
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::record_trial_until;

use super::flow_explanation::{Evidence, FlowExplanation};
use super::flow_selection::{most_failed, pick_flows};
use super::selection::ReadSelector;

/// The explanation may simulate this share of the operations of the run.
const MAX_SHARE: f64 = 0.1;
/// It may always simulate this many operations, which take about a tenth of a second.
const MIN_OPERATIONS: f64 = 100_000.0;
/// A sampled trial has to be repeated in full, which takes a few seconds at this size.
const MAX_SAMPLED_OPERATIONS: f64 = 1e6;
/// One run records the flows, and one traces a key.
const RUNS: f64 = 2.0;

/// A finished trial in which flows failed.
#[derive(Clone, Debug)]
pub(crate) struct FailingTrial {
    /// The label of the case.
    case: String,
    /// The number of the trial.
    trial: u32,
    /// The client with the greatest share of failed flows.
    flow: FlowIx,
    faults: Vec<FaultPeriod>,
}

/// An explained flow.
#[derive(Debug)]
pub(crate) struct TypicalFlow {
    /// The position of its case in the scenario.
    pub(crate) case: usize,
    /// Its story.
    pub(crate) explanation: FlowExplanation,
}

impl FailingTrial {
    /// The first trial with a failed flow; `None` if there is none, or if replicas merge versions.
    pub(crate) fn new(outcome: &CaseTrials) -> Option<FailingTrial> {
        let has_merging = outcome
            .case
            .namespaces
            .iter()
            .any(|namespace| namespace.conflicts.merges());
        if has_merging {
            return None;
        }

        outcome
            .trials
            .iter()
            .zip(&outcome.numbers)
            .find_map(|(observations, &trial)| {
                Some(FailingTrial {
                    flow: most_failed(&observations.flows)?,
                    case: outcome.case.label.clone(),
                    trial,
                    faults: observations.faults.clone(),
                })
            })
    }

    /// Explains a typical failed flow; `None` if this would take too long for a run with this many
    /// operations.
    pub(crate) fn explain(&self, scenario: &Scenario, operations: f64) -> Option<TypicalFlow> {
        let position = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case)?;
        let case = &scenario.cases[position];
        if case.sample.is_some() && case.simulated_operations() > MAX_SAMPLED_OPERATIONS {
            return None;
        }

        let part = (operations * MAX_SHARE).max(MIN_OPERATIONS) / (RUNS * case.operations());

        // The beginning of a sampled trial may have no measured flows.
        let until = if part < 1.0 && case.sample.is_none() {
            let nanos = case.simulated_span().as_nanos() as f64 * part;
            case.begins() + Duration::from_nanos_f64(nanos)
        } else {
            Time::NEVER
        };

        let history = record_trial_until(case, self.trial, until);
        let picks = pick_flows(&history.failed_flows, self.flow, &ReadSelector::default());
        let evidence = Evidence {
            case,
            single_case: &scenario.single_case(position),
            trial: self.trial,
            history: &history,
            faults: &self.faults,
            until,
        };
        let explanation = FlowExplanation::new(evidence, picks.into_iter().next()?);

        if until == Time::NEVER || is_complete(&explanation) {
            Some(TypicalFlow {
                case: position,
                explanation,
            })
        } else {
            None
        }
    }
}

/// Whether the decisive writes have committed, and all replicas have the one that a read missed.
/// Otherwise the recording may have ended too early to say that they never do.
fn is_complete(explanation: &FlowExplanation) -> bool {
    explanation.earlier.is_none()
        || explanation.steps().all(|step| {
            let mut holders = step.stale.iter().flat_map(|stale| &stale.holders);
            step.write.is_some() && holders.all(|holder| holder.since().is_some())
        })
}
