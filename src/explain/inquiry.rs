//! The way from a loaded scenario to the reasons for its stale reads or broken flows.
//!
//! It has three steps, between which the command looks after its files and folders:
//! [`Inquiry::record`], [`Inquiry::explain`] and [`Explained::rank_remedies`].

use thiserror::Error;

use edgelag_base::parallel::Pool;
use edgelag_scenario::Scenario;
use edgelag_sim::OnProgress;

use crate::analysis::{
    Explanation, FilesOfAny, FlowExplanation, Ranking, RecordedTrial, RemedyPlan, WhyError,
    WhyQuery,
};
use crate::render::{Why, without_broken_flows, without_stale_reads};

/// The progress callback stopped the ranking.
#[derive(Debug, Error)]
#[error("stopped before the remedies were ranked")]
pub struct Stopped;

/// A question about stale reads or broken flows, with the trial that answers it.
pub struct Inquiry<'a> {
    scenario: &'a Scenario,
    /// What the answer calls the scenario.
    name: &'a str,
    query: &'a WhyQuery,
    trial: RecordedTrial<'a>,
}

impl<'a> Inquiry<'a> {
    /// Runs the trial that the query selects, and picks its reads or flows.
    ///
    /// # Errors
    /// The query selects something that the scenario lacks, or the trial cannot be recorded.
    pub fn record(
        scenario: &'a Scenario,
        name: &'a str,
        query: &'a WhyQuery,
    ) -> Result<Inquiry<'a>, WhyError> {
        Ok(Inquiry {
            scenario,
            name,
            query,
            trial: RecordedTrial::find(scenario, query)?,
        })
    }

    /// The trial, and the case to which it belongs.
    pub fn trial(&self) -> &RecordedTrial<'a> {
        &self.trial
    }

    /// Finds out what happened to each read or flow that was picked, and which remedies are worth
    /// a test. `files` opens the files that the case of the trial names.
    pub fn explain(&'a self, files: &'a FilesOfAny<'a>) -> Explained<'a> {
        let context = self.trial.context(files);
        let reads = self.trial.explain(&context);
        let flows = self.trial.explain_flows();
        let plan = match (flows.first(), reads.first()) {
            (Some(flow), _) => Some(self.trial.plan_flow_remedies(&context, flow)),
            (None, Some(read)) => Some(self.trial.plan_remedies(&context, read)),
            (None, None) => None,
        };

        Explained {
            inquiry: self,
            files,
            reads,
            flows,
            plan,
            ranking: None,
        }
    }
}

/// The answer to an [`Inquiry`]. It is complete once the remedies are ranked.
pub struct Explained<'a> {
    inquiry: &'a Inquiry<'a>,
    files: &'a FilesOfAny<'a>,
    reads: Vec<Explanation>,
    flows: Vec<FlowExplanation>,
    /// `None` without stale reads and broken flows.
    plan: Option<RemedyPlan>,
    ranking: Option<Ranking>,
}

impl Explained<'_> {
    /// Whether any selected read is stale, or flow broken. If not, there is nothing to remedy.
    pub fn has_stories(&self) -> bool {
        !self.reads.is_empty() || !self.flows.is_empty()
    }

    /// The most trials that [`Explained::rank_remedies`] runs.
    pub fn total_trials(&self) -> u64 {
        self.plan.as_ref().map_or(0, RemedyPlan::total_trials)
    }

    /// Tests the remedies. All threads call `on_progress` with increments of progress, in trials.
    ///
    /// # Errors
    /// `on_progress` returns `false`.
    pub fn rank_remedies(&mut self, pool: &Pool, on_progress: &OnProgress) -> Result<(), Stopped> {
        let Some(plan) = &self.plan else {
            return Ok(());
        };

        let ranking = pool.install(|| plan.rank(on_progress));
        self.ranking = Some(ranking.ok_or(Stopped)?);
        Ok(())
    }

    /// The data for JSON, files and the page.
    pub fn why(&self) -> Why<'_> {
        Why {
            scenario: self.inquiry.name,
            trial_context: self.inquiry.trial.context(self.files),
            reads: &self.reads,
            flows: &self.flows,
            remedies: self.ranking.as_ref(),
        }
    }

    /// The answer for people. Its sentences are not broken into lines.
    pub fn to_text(&self) -> String {
        let Inquiry {
            scenario,
            query,
            trial,
            ..
        } = self.inquiry;
        let answer = if self.has_stories() {
            self.why().to_text(&scenario.title, trial)
        } else {
            without_stale_reads(scenario, query, trial)
        };
        without_broken_flows(query, trial) + &answer
    }
}
