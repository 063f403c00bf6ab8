//! Adds one typical stale read or failed flow to the charts of a run.

use edgelag_experiment::{CaseTrials, Decision};
use edgelag_report::charts::Chart;
use edgelag_report::{Bundle, Illustrations, STORY};
use edgelag_scenario::Scenario;

use super::chart;
use super::flow_context::FlowContext;
use super::read_context::ReadContext;
use crate::analysis::{FailingTrial, StaleKey, TypicalFlow, TypicalRead};

/// Where to find a typical stale read or failed flow. It is noted while the trials are in memory,
/// and simulated again only for the report of a single case.
#[derive(Debug, Default)]
pub struct TypicalStory {
    stale_key: Option<StaleKey>,
    failing_trial: Option<FailingTrial>,
}

impl TypicalStory {
    /// Looks for a story in the trials of one case.
    pub fn from_trials(trials: &CaseTrials) -> TypicalStory {
        TypicalStory {
            stale_key: StaleKey::new(trials),
            failing_trial: FailingTrial::new(trials),
        }
    }

    /// Takes what this case lacks from a later one.
    #[must_use]
    pub fn or(self, later: TypicalStory) -> TypicalStory {
        TypicalStory {
            stale_key: self.stale_key.or(later.stale_key),
            failing_trial: self.failing_trial.or(later.failing_trial),
        }
    }

    /// The charts of a run, including the story. This may repeat part of a trial. `decision` must
    /// be [`Bundle::decision`].
    pub fn illustrate(&self, bundle: &Bundle, decision: &Decision) -> Illustrations {
        let mut illustrations = bundle.illustrations(decision);

        // After an interruption, nobody wants to wait for another simulation.
        if bundle.partial || decision.candidates.len() != 1 {
            return illustrations;
        }

        let scenario = bundle.scenario;
        let operations = bundle.results.operations(scenario);
        let failed_flow = || {
            let flow = self.failing_trial.as_ref()?.explain(scenario, operations)?;
            Some(typical_flow_chart(scenario, &flow))
        };
        let stale_read = || {
            let read = self.stale_key.as_ref()?.explain(scenario, operations)?;
            Some(typical_chart(scenario, &read))
        };
        illustrations
            .charts
            .extend(failed_flow().or_else(stale_read));
        illustrations
    }
}

/// The chart of a typical stale read, for the page of a run.
fn typical_chart(scenario: &Scenario, read: &TypicalRead) -> Chart {
    let case = &scenario.cases[read.case];
    let context = ReadContext::new(case, &read.explanation.facts);
    let mut subtitle = format!("One typical stale read{}, to scale", context.of_namespace());
    if case.sample.is_some() {
        subtitle += ", without load from other keys";
    }
    chart::chart(&context, STORY.to_owned(), subtitle)
}

/// The chart of a typical failed flow, for the page of a run.
fn typical_flow_chart(scenario: &Scenario, flow: &TypicalFlow) -> Chart {
    let case = &scenario.cases[flow.case];
    let context = FlowContext::new(case, &flow.explanation);
    let subtitle = format!(
        "One typical failed \"{}\" flow, to scale",
        context.spec().name
    );
    chart::flow::chart(&context, STORY.to_owned(), subtitle)
}
