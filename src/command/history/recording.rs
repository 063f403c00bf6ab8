//! Runs one trial of a scenario and keeps all its operations.

use edgelag_core::base::format_memory;
use edgelag_core::case::Case;
use edgelag_measurements::History;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::nearest;
use edgelag_world::{History as Trial, record_trial};

use crate::args::TrialArgs;
use crate::failure::CliError;
use crate::output::pluralize;
use crate::source::check_traces;

/// Memory for each operation of a history while it is recorded and checked.
const BYTES_PER_OPERATION: f64 = 300.0;

/// Runs the trial that the arguments select. Returns its case and its operations.
pub(crate) fn record<'a>(
    scenario: &'a Scenario,
    args: &TrialArgs,
) -> Result<(&'a Case, Trial), CliError> {
    let case = select_case(scenario, args.case.as_deref())?;
    check_trial(args.trial, case)?;
    check_order(case)?;
    check_size(scenario, case)?;

    let (_, trial) = record_trial(case, args.trial).map_err(CliError::user)?;
    check_traces(scenario)?;
    Ok((case, trial))
}

/// The operations of a trial as they are read from its export, so that the same rules judge trials
/// and files.
pub(crate) fn as_history(
    case: &Case,
    trial: &Trial,
    write_end: WriteEnd,
) -> Result<History, CliError> {
    let mut text = Vec::new();
    write_history(&mut text, case, trial, write_end, HistoryColumns::Observed)
        .map_err(CliError::user)?;
    History::read(&String::from_utf8_lossy(&text)).map_err(CliError::user)
}

/// The case that `--case` names. The option may be left out if there is only one.
fn select_case<'a>(scenario: &'a Scenario, label: Option<&str>) -> Result<&'a Case, CliError> {
    let cases = &scenario.cases;
    let Some(label) = label else {
        if let [only] = &cases[..] {
            return Ok(only);
        }
        return Err(CliError::user(format!(
            "the scenario has {}\n  = help: select one with --case, e.g. --case '{}'",
            pluralize(cases.len(), "case"),
            cases[0].label
        )));
    };
    if let Some(case) = cases.iter().find(|case| case.label == label) {
        return Ok(case);
    }

    let labels: Vec<&str> = cases.iter().map(|case| case.label.as_str()).collect();
    let help = match nearest(label, &labels) {
        Some(similar) => format!("did you mean '{similar}'?"),
        None => "`edgelag check` lists the cases of a scenario".to_owned(),
    };
    Err(CliError::user(format!(
        "case '{label}' does not exist\n  = help: {help}"
    )))
}

fn check_trial(trial: u32, case: &Case) -> Result<(), CliError> {
    if trial < case.trials {
        return Ok(());
    }
    let count = pluralize(case.trials as usize, "trial");
    Err(CliError::user(format!(
        "trial {trial} does not exist: the scenario has {count}, numbered from 0"
    )))
}

/// Checks that versions have a total order, which a history needs to number them.
fn check_order(case: &Case) -> Result<(), CliError> {
    for namespace in &case.namespaces {
        if namespace.conflicts.merges() {
            return Err(CliError::user(format!(
                "a history needs a total order of the versions of a key, but the replicas of \
                 namespace `{}` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` \
                 or a clock for this namespace",
                namespace.name
            )));
        }
    }
    Ok(())
}

/// Checks the memory limit: all operations of the trial are kept in memory.
fn check_size(scenario: &Scenario, case: &Case) -> Result<(), CliError> {
    let operations = case.operations();
    let needed = operations * BYTES_PER_OPERATION;
    let limit = scenario.max_memory.as_u64() as f64;
    if needed <= limit {
        return Ok(());
    }

    Err(CliError::user(format!(
        "the history would have about {operations:.1e} operations and need {} of memory; the limit \
         is {}\n  = help: reduce the horizon or the rates, or raise the limit: [limits] memory = \
         \"…GiB\"",
        format_memory(needed),
        format_memory(limit)
    )))
}
