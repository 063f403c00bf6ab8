//! `edgelag history verify`: checks a trial or a recorded history for linearizability and the
//! session guarantees.

use std::process::ExitCode;

use edgelag_measurements::{Finding, History, Record};
use edgelag_report::{Verification, WriteEnd};
use edgelag_scenario::Scenario;

use super::recording::{as_history, record};
use crate::args::{TrialArgs, VerifyArgs, VerifyFormat};
use crate::failure::{CliError, exit_code};
use crate::folder::OutputFile;
use crate::input;
use crate::measurement_files::read_history;
use crate::output::{display_path, print, print_json, print_message};
use crate::source;

/// Prints which guarantees hold. The exit code says whether all required ones do.
pub(super) fn verify(args: &VerifyArgs) -> Result<ExitCode, CliError> {
    input::register(&args.history);
    let scenario = match &args.scenario {
        Some(path) => Some(source::single(path, &args.edits)?.scenario),
        None => None,
    };
    let chart = args.force.claim_if_given(args.chart.as_deref())?;

    let history = match (&scenario, &args.history) {
        (Some(scenario), _) => simulate(scenario, &args.trial)?,
        (None, Some(path)) => read_history(path)?,
        (None, None) => unreachable!("clap requires a scenario or --history"),
    };
    if !history.operations.iter().any(Record::has_succeeded) {
        return Err(CliError::user(
            "the history has no successful operation, so it shows nothing",
        ));
    }

    let mut findings = edgelag_measurements::verify(&history);
    if !args.require.is_empty() {
        findings.retain(|finding| is_required(finding, &args.require));
    }
    let verification = Verification {
        history: &history,
        findings: &findings,
    };

    if let Some(chart) = &chart {
        write_chart(&verification, chart)?;
    }
    match args.format {
        VerifyFormat::Human => print(&verification.to_text())?,
        VerifyFormat::Json => print_json(&verification.to_json())?,
    }
    Ok(exit_code(verification.verdict()))
}

/// The history of one trial of the scenario.
fn simulate(scenario: &Scenario, args: &TrialArgs) -> Result<History, CliError> {
    let (case, trial) = record(scenario, args)?;

    if case.session_clients().next().is_none() {
        print_message("note: the clients have no `sessions`, so session guarantees show little");
    }
    as_history(case, &trial, WriteEnd::Return)
}

/// Whether one of the values of `--require` names the guarantee of a finding.
fn is_required(finding: &Finding, names: &[String]) -> bool {
    let is_session_guarantee = finding.guarantee.is_some();
    names
        .iter()
        .any(|name| name == finding.name() || (name == "sessions" && is_session_guarantee))
}

fn write_chart(verification: &Verification, file: &OutputFile) -> Result<(), CliError> {
    let Some(chart) = verification.to_svg() else {
        print_message(&format!(
            "note: no witness to draw in {}",
            display_path(file.path())
        ));
        return Ok(());
    };
    file.write(chart)
}
