//! `edgelag history verify`: checks a trial or a recorded history for linearizability and the
//! session guarantees.

use std::path::Path;
use std::process::ExitCode;

use edgelag_measurements::{Finding, History, Record};
use edgelag_report::{Verification, WriteEnd};

use super::recording::{as_history, record};
use crate::args::{VerifyArgs, VerifyFormat};
use crate::failure::{CliError, exit_code};
use crate::folder::write_named;
use crate::measurement_files::read_history;
use crate::output::{display_path, print, print_json, print_message};
use crate::source;

/// Prints which guarantees hold. The exit code says whether all required ones do.
pub(super) fn verify(args: &VerifyArgs) -> Result<ExitCode, CliError> {
    let history = match &args.history {
        Some(path) => read_history(path)?,
        None => simulate(args)?,
    };
    if !has_successful_operation(&history) {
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

    if let Some(path) = &args.chart {
        write_chart(&verification, path)?;
    }
    match args.format {
        VerifyFormat::Human => print(&verification.to_text())?,
        VerifyFormat::Json => print_json(&verification.to_json())?,
    }
    Ok(exit_code(verification.verdict()))
}

/// The history of one trial of the scenario.
fn simulate(args: &VerifyArgs) -> Result<History, CliError> {
    let path = args
        .scenario
        .as_ref()
        .expect("clap requires a scenario without --history");
    let scenario = source::single(path, &args.edits)?.scenario;
    let (case, trial) = record(&scenario, &args.trial)?;

    if case.session_clients().next().is_none() {
        print_message("note: the clients have no `sessions`, so session guarantees show little");
    }
    as_history(case, &trial, WriteEnd::Return)
}

fn has_successful_operation(history: &History) -> bool {
    history
        .effective()
        .any(|operation| operation.end != Record::NEVER)
}

/// Whether one of the values of `--require` names the guarantee of a finding.
fn is_required(finding: &Finding, names: &[String]) -> bool {
    let is_session_guarantee = finding.guarantee.is_some();
    names
        .iter()
        .any(|name| name == finding.name() || (name == "sessions" && is_session_guarantee))
}

fn write_chart(verification: &Verification, path: &Path) -> Result<(), CliError> {
    let Some(chart) = verification.to_svg() else {
        print_message(&format!(
            "note: no witness to draw in {}",
            display_path(path)
        ));
        return Ok(());
    };
    write_named(path, |out| out.write_all(chart.as_bytes()))
        .map_err(CliError::on_path("writing", path))
}
