//! Records the full operation history for a single trial.

use edgelag_explain::{NameKind, WhyError, check_recordable};
use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_sim::{History as Trial, record_trial};

use crate::args::TrialArgs;
use crate::failure::CliError;
use crate::output::pluralize;
use crate::source::check_traces;

/// Runs the trial selected by `args` and returns its case and recorded operations.
///
/// # Errors
/// Fails if the case is ambiguous, is unknown, uses sampling, or is too large to record, or if the
/// trial itself fails.
pub fn record<'a>(scenario: &'a Scenario, args: &TrialArgs) -> Result<(&'a Case, Trial), CliError> {
    let case = select_case(scenario, args.case.as_deref())?;
    if case.plan.sample.is_some() || case.plan.fast_forward.is_some() {
        return Err(CliError::user(
            "a history needs all operations, but the trials of this scenario simulate a \
             weighted sample",
        )
        .with_help(
            "simulate all of them for a shorter time: --set sample=off --set duration=TIME",
        ));
    }
    check_recordable(scenario, case, args.trial)?;

    let (_, trial) = record_trial(case, args.trial).map_err(CliError::user)?;
    check_traces(scenario)?;
    Ok((case, trial))
}

/// Looks up a case by its `--case` label. The label is optional for a single-case scenario.
fn select_case<'a>(scenario: &'a Scenario, label: Option<&str>) -> Result<&'a Case, CliError> {
    let cases = &scenario.cases;
    let Some(label) = label else {
        if let [only] = &cases[..] {
            return Ok(only);
        }
        return Err(CliError::user(format!(
            "the scenario has {}",
            pluralize(cases.len(), "case")
        ))
        .with_help(format!(
            "select one with --case, e.g. --case '{}'",
            cases[0].label
        )));
    };
    if let Some(case) = cases.iter().find(|case| case.label == label) {
        return Ok(case);
    }

    Err(CliError::from(WhyError::UnknownName {
        kind: NameKind::Case,
        name: label.to_owned(),
        known: cases.iter().map(|case| case.label.clone()).collect(),
    }))
}
