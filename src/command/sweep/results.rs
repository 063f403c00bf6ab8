//! Computes the results from saved trials, one case at a time.

use std::path::Path;
use std::process::ExitCode;

use super::journal::Journal;
use crate::args::OutputArgs;
use crate::execution;
use crate::failure::CliError;
use crate::folder::ResultsFolder;
use crate::output::display_path;
use crate::source::Loaded;
use crate::writer::{ResultsWriter, exit_code_of_gates};
use edgelag_core::case::Case;
use edgelag_core::observe::Observations;
use edgelag_experiment::{CaseTrials, FailureMetrics, Plan, Results, SearchResult, TrialId, matches_case};

/// Saved trials in one or several files.
#[derive(Clone, Copy, Debug)]
pub(super) struct SavedTrials<'j>(pub(super) &'j [Journal]);

impl SavedTrials<'_> {
    /// Reads trials of one case.
    pub(super) fn case_trials<'p>(
        &self,
        plan: &'p Plan<'p>,
        jobs: &[TrialId],
    ) -> Result<CaseTrials<'p>, CliError> {
        let case = &plan.cases[jobs[0].case];
        let trials = jobs.iter().map(|&job| self.read(job, case)).collect::<Result<_, _>>()?;
        let numbers = jobs.iter().map(|job| job.trial).collect();
        Ok(CaseTrials { case, execution: plan.execution, trials, numbers, analyses: plan.analyses() })
    }

    fn read(&self, job: TrialId, case: &Case) -> Result<Observations, CliError> {
        let missing = || std::io::Error::other("a saved trial is missing or damaged");
        for journal in self.0 {
            let read_error =
                |error| CliError::io(format!("reading {}", display_path(&journal.path())), &error);
            if journal.has(job) {
                let trial = journal.read(job).map_err(read_error)?.ok_or_else(|| read_error(missing()))?;
                return if matches_case(&trial, case) {
                    Ok(trial)
                } else {
                    Err(mismatch_error(journal, job))
                };
            }
        }
        Err(CliError::io("reading the trials", &missing()))
    }
}

/// The error for a trial with a valid checksum whose content does not match the scenario.
fn mismatch_error(journal: &Journal, job: TrialId) -> CliError {
    CliError::user(format!(
        "trial {} in {} does not match its scenario and was not written by edgelag\n  = help: run this \
         sweep or shard again",
        job.trial,
        display_path(&journal.path())
    ))
}

/// All trials that contribute to the results.
pub(super) struct CompleteSweep<'w> {
    pub(super) loaded: &'w Loaded,
    pub(super) plan: &'w Plan<'w>,
    pub(super) command: &'w str,
    pub(super) saved: SavedTrials<'w>,
    /// Ordered by case.
    pub(super) jobs: Vec<TrialId>,
    /// The solution, for `solve`.
    pub(super) solved: Option<&'w SearchResult>,
}

impl CompleteSweep<'_> {
    /// Writes the results into the folder and returns the exit code of the gates.
    pub(super) fn finish(
        &self,
        args: &OutputArgs,
        threads: usize,
        destination: (&Path, &mut ResultsFolder),
    ) -> Result<ExitCode, CliError> {
        execution::on_threads(threads, || self.write(args, destination))?
    }

    fn write(
        &self,
        args: &OutputArgs,
        destination: (&Path, &mut ResultsFolder),
    ) -> Result<ExitCode, CliError> {
        // All cases report the same kinds of failures, so these are collected first.
        let mut failure_metrics = FailureMetrics::default();
        for &job in &self.jobs {
            failure_metrics.add(&self.saved.case_trials(self.plan, &[job])?);
        }
        let mut results = Results::default();
        for jobs in self.jobs.chunk_by(|a, b| a.case == b.case) {
            let outcome = self.saved.case_trials(self.plan, jobs)?;
            results.append(Results::of_case(&outcome, &failure_metrics));
            if args.each_trial {
                results.summary.add_trials(&outcome, &failure_metrics);
            }
        }
        if let Some(solved) = self.solved {
            // These verdicts account for the interim analyses.
            results.gates = solved.points.iter().flat_map(|point| point.gates.clone()).collect();
        }
        // A case finds its values on the axes by its position, so all cases are needed.
        let has_all_cases = results.case_runs.len() == self.plan.cases.len();
        let writer = ResultsWriter {
            command: self.command,
            results: &results,
            comparison: None,
            axes: if has_all_cases { &self.loaded.scenario.axes } else { &[] },
            solved: self.solved,
            partial: self.solved.is_none() && self.jobs.len() < self.plan.jobs().count(),
        };
        writer.write(self.loaded, args, destination)?;
        Ok(exit_code_of_gates(&results.gates))
    }
}
