//! Adds a story that illustrates a run's headline to its charts.

use edgelag_experiment::{CaseTrials, Decision};
use edgelag_model::case::MetricKey;
use edgelag_report::{Bundle, NARRATIVE, Visuals};

use crate::analysis::{Example, FailingTrial, StaleKey, leads_with_lost_updates};
use crate::narrative::Narrative;

/// Where to find a typical stale read or failed flow. It is noted while the trials are in memory,
/// and simulated again only for the report of a single case.
#[derive(Debug, Default)]
pub struct TypicalNarrative {
    stale_key: Option<StaleKey>,
    failing_trial: Option<FailingTrial>,
}

impl TypicalNarrative {
    /// Looks for a story in the trials of one case.
    pub fn from_trials(trials: &CaseTrials) -> TypicalNarrative {
        TypicalNarrative {
            stale_key: StaleKey::new(trials),
            failing_trial: FailingTrial::new(trials),
        }
    }

    /// Takes what this case lacks from a later one.
    #[must_use]
    pub fn or(self, later: TypicalNarrative) -> TypicalNarrative {
        TypicalNarrative {
            stale_key: self.stale_key.or(later.stale_key),
            failing_trial: self
                .failing_trial
                .into_iter()
                .chain(later.failing_trial)
                .min_by_key(|trial| trial.flow.is_none()),
        }
    }

    /// The charts of a run, including the story. This may repeat part of a trial. `decision` must
    /// be [`Bundle::decision`].
    pub fn visuals(&self, bundle: &Bundle, decision: &Decision) -> Visuals {
        let mut visuals = bundle.visuals(decision);

        // After an interruption, nobody wants to wait for another simulation.
        if bundle.partial || decision.candidates.len() != 1 {
            return visuals;
        }

        let scenario = bundle.scenario;
        let operations = bundle.results.operations(scenario);
        let candidate = &decision.candidates[0];
        let loses_updates = candidate.value(MetricKey::LOST_UPDATES).is_ok_and(|rate| {
            leads_with_lost_updates(
                candidate.case(),
                rate.namespace.as_deref().unwrap_or_default(),
                rate.value(),
            )
        });

        let replay = match (&self.failing_trial, &self.stale_key) {
            (Some(trial), _) if trial.flow.is_some() || loses_updates => {
                trial.explain(scenario, operations)
            }
            (_, Some(key)) => key
                .explain(scenario, operations)
                .map(|read| (read.case, Example::StaleRead(Box::new(read.explanation)))),
            _ => None,
        };
        if let Some((case_index, example)) = replay {
            let case = &scenario.cases[case_index];
            let mut narrative = Narrative::new(case, &example);
            if case.sample.is_some() && matches!(example, Example::StaleRead(_)) {
                narrative.caption += ", without load from other keys";
            }
            visuals
                .charts
                .push(narrative.to_chart(NARRATIVE.to_owned()));
        }
        visuals
    }
}
