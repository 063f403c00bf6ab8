//! `edgelag history verify`.

use std::process::ExitCode;

use super::export::{as_history, read_history, record};
use crate::args::{VerifyArgs, VerifyFormat};
use crate::failure::{CliError, exit_code};
use crate::folder::write_named;
use crate::output::{display_path, print, print_json, print_message};
use crate::source;
use edgelag_measurements::Record;
use edgelag_report::{Verification, WriteEnd};

/// Checks a trial or a recorded history for linearizability and the session guarantees.
pub(super) fn verify(args: &VerifyArgs) -> Result<ExitCode, CliError> {
    let history = match (&args.history, &args.scenario) {
        (Some(path), _) => read_history(path)?,
        (None, path) => {
            let scenario =
                source::single(path.as_ref().expect("clap requires one"), &args.edits)?.scenario;
            let (case, trial) = record(&scenario, &args.trial)?;
            if case.session_clients().next().is_none() {
                print_message(
                    "note: the clients have no `sessions`, so session guarantees show little",
                );
            }
            as_history(case, &trial, WriteEnd::Return)?
        }
    };
    if history
        .effective()
        .all(|operation| operation.end == Record::NEVER)
    {
        return Err(CliError::user(
            "the history has no successful operation, so it shows nothing",
        ));
    }
    let mut findings = edgelag_measurements::verify(&history);
    findings.retain(|finding| {
        let is_named = |name: &String| {
            name == finding.name() || name == "sessions" && finding.guarantee.is_some()
        };
        args.require.is_empty() || args.require.iter().any(is_named)
    });
    let verification = Verification {
        history: &history,
        findings: &findings,
    };
    match args
        .chart
        .as_ref()
        .map(|path| (path, verification.to_svg()))
    {
        Some((path, Some(chart))) => write_named(path, |out| out.write_all(chart.as_bytes()))
            .map_err(CliError::on_path("writing", path))?,
        Some((path, None)) => print_message(&format!(
            "note: no witness to draw in {}",
            display_path(path)
        )),
        None => {}
    }
    match args.format {
        VerifyFormat::Human => print(&verification.to_text())?,
        VerifyFormat::Json => print_json(&verification.to_json())?,
    }
    Ok(exit_code(Some(verification.verdict())))
}
