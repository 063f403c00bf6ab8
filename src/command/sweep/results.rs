//! Computes the results from saved trials, one case at a time.

use std::io::Error;
use std::process::ExitCode;

use super::journal::Journal;
use crate::failure::CliError;
use crate::output::display_path;
use crate::writer::ResultsWriter;
use edgelag_core::case::Case;
use edgelag_core::observe::Observations;
use edgelag_experiment::{
    CaseTrials, FailureMetrics, Plan, Results, SearchResult, TrialId, matches_case,
};
use edgelag_report::Bundle;

/// Reads saved trials of one case.
pub(super) fn case_trials<'p>(
    saved: &[Journal],
    plan: &'p Plan<'p>,
    jobs: &[TrialId],
) -> Result<CaseTrials<'p>, CliError> {
    let case = &plan.cases[jobs[0].case];
    let trials = jobs
        .iter()
        .map(|&job| read(saved, job, case))
        .collect::<Result<_, _>>()?;
    let numbers = jobs.iter().map(|job| job.trial).collect();
    Ok(CaseTrials {
        case,
        execution: plan.execution,
        trials,
        numbers,
        analyses: plan.analyses(),
    })
}

fn read(saved: &[Journal], job: TrialId, case: &Case) -> Result<Observations, CliError> {
    let journal = saved
        .iter()
        .find(|journal| journal.has(job))
        .unwrap_or(&saved[0]);
    let missing = || Error::other("a saved trial is missing or damaged");
    let trial = journal
        .read(job)
        .and_then(|trial| trial.ok_or_else(missing));
    let trial = trial.map_err(CliError::on_path("reading", journal.path()))?;
    // Its checksum is valid, so this is no damage.
    if !matches_case(&trial, case) {
        return Err(CliError::user(format!(
            "trial {} in {} does not match its scenario and was not written by edgelag\n  = help: \
             run this sweep or shard again",
            job.trial,
            display_path(&journal.path())
        )));
    }
    Ok(trial)
}

/// Writes the results of the trials `jobs`, which are ordered by case, and returns the exit code of
/// the goals.
pub(super) fn write_results(
    saved: &[Journal],
    plan: &Plan,
    jobs: &[TrialId],
    solved: Option<&SearchResult>,
    writer: &mut ResultsWriter,
) -> Result<ExitCode, CliError> {
    // All cases report the same kinds of failures, so these are collected first.
    let mut failure_metrics = FailureMetrics::default();
    for &job in jobs {
        failure_metrics.add(&case_trials(saved, plan, &[job])?);
    }
    let mut results = Results::default();
    for jobs in jobs.chunk_by(|a, b| a.case == b.case) {
        let mut outcome = case_trials(saved, plan, jobs)?;
        if let Some(solved) = solved {
            outcome.analyses = solved.analyses;
        }
        results.append(Results::of_case(&outcome, &failure_metrics));
        if writer.args.each_trial {
            results.summary.add_trials(&outcome, &failure_metrics);
        }
    }
    let scenario = &writer.loaded.scenario;
    // A case finds its values on the axes by its position, so all cases are needed.
    let axes = if results.case_runs.len() == plan.cases.len() {
        &scenario.axes[..]
    } else {
        &[]
    };
    let partial = solved.is_none() && jobs.len() < plan.jobs().count();
    writer.write(Bundle {
        axes,
        partial,
        ..Bundle::new(scenario, &results)
    })
}
