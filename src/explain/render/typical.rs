//! Adds a narrative chart to a run's report, so the headline result comes with a concrete example.

use edgelag_experiment::{CaseTrials, Decision};
use edgelag_model::case::MetricKey;
use edgelag_report::{Bundle, NARRATIVE, Visuals};

use crate::analysis::{Example, FailingTrial, StaleKey, leads_with_lost_updates};
use crate::narrative::Narrative;

/// The information needed to replay a typical stale read, failed flow, or lost update.
///
/// It's captured while the trials are still in memory. The replay is deferred, and is skipped for
/// reports that compare several configurations.
#[derive(Debug, Default)]
pub struct TypicalNarrative {
    stale_key: Option<StaleKey>,
    failing_trial: Option<FailingTrial>,
}

impl TypicalNarrative {
    /// Searches one case's trials for an example to replay.
    pub fn from_trials(trials: &CaseTrials) -> TypicalNarrative {
        TypicalNarrative {
            stale_key: StaleKey::new(trials),
            failing_trial: FailingTrial::new(trials),
        }
    }

    /// Fills in missing examples from `later`, which comes from a subsequent case. If both have a
    /// failing trial, prefers one with a failed flow.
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

    /// Builds the run's charts, including the narrative chart, which may require replaying part of
    /// a trial. `decision` must come from [`Bundle::decision`].
    pub fn visuals(&self, bundle: &Bundle, decision: &Decision) -> Visuals {
        let mut visuals = bundle.visuals(decision);

        // Don't make a user who interrupted the run wait for a replay.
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
            if case.plan.sample.is_some() && matches!(example, Example::StaleRead(_)) {
                narrative.caption += ", without load from other keys";
            }
            visuals
                .charts
                .push(narrative.to_chart(NARRATIVE.to_owned()));
        }
        visuals
    }
}
