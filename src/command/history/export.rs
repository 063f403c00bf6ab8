//! `edgelag history export`, and the recording of a trial for other commands.

use std::io::Write;
use std::path::Path;

use crate::args::{ExportArgs, TrialArgs, WriteEndArg};
use crate::failure::CliError;
use crate::folder::write_named;
use crate::measure::calibrate::contents;
use crate::output::{display_path, pluralize, printed};
use crate::source::{self, Loaded};
use edgelag_core::base::format_memory;
use edgelag_core::case::Case;
use edgelag_measurements::History;
use edgelag_report::{WriteEnd, write_history};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::nearest;
use edgelag_world::{History as Trial, record_trial};

/// Runs one trial and writes all its operations.
pub(crate) fn export(args: &ExportArgs) -> Result<(), CliError> {
    let Loaded { scenario, .. } = source::scenario(&args.scenario)?;
    let (case, trial) = record(&scenario, &args.trial)?;
    let write_end = match args.write_end {
        WriteEndArg::Return => WriteEnd::Return,
        WriteEndArg::Commit => WriteEnd::Commit,
    };
    let write = |out: &mut dyn Write| write_history(out, case, &trial, write_end, args.judged);
    match &args.out {
        Some(path) => write_named(path, write).map_err(CliError::on_path("writing", path)),
        None => printed(write(&mut std::io::stdout().lock())),
    }
}

/// Runs one trial and records all its operations.
pub(crate) fn record<'a>(
    scenario: &'a Scenario,
    args: &TrialArgs,
) -> Result<(&'a Case, Trial), CliError> {
    let case = select_case(scenario, args.case.as_deref())?;
    check_trial(args.trial, case)?;
    check_order(case)?;
    check_size(scenario, case)?;
    let (_, trial) = record_trial(case, args.trial).map_err(CliError::user)?;
    source::check_traces(scenario)?;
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
    write_history(&mut text, case, trial, write_end, false).map_err(CliError::user)?;
    History::read(&String::from_utf8_lossy(&text)).map_err(CliError::user)
}

/// Reads a file with a history.
pub(crate) fn read_history(path: &Path) -> Result<History, CliError> {
    let text = String::from_utf8(contents(path)?).map_err(|_| "it is not text in UTF-8".to_owned());
    let history = text.and_then(|text| History::read(&text));
    history
        .map_err(|problem| CliError::user(format!("cannot read {}: {problem}", display_path(path))))
}

pub(crate) fn select_case<'a>(
    scenario: &'a Scenario,
    label: Option<&str>,
) -> Result<&'a Case, CliError> {
    let labels: Vec<&str> = scenario
        .cases
        .iter()
        .map(|case| case.label.as_str())
        .collect();
    match (label, &scenario.cases[..]) {
        (None, [only]) => Ok(only),
        (None, _) => Err(CliError::user(format!(
            "the scenario has {}\n  = help: select one with --case, e.g. --case '{}'",
            pluralize(labels.len(), "case"),
            labels[0]
        ))),
        (Some(label), cases) => cases
            .iter()
            .find(|case| case.label == label)
            .ok_or_else(|| {
                let help = match nearest(label, &labels) {
                    Some(similar) => format!("did you mean '{similar}'?"),
                    None => "`edgelag check` lists the cases of a scenario".to_owned(),
                };
                CliError::user(format!("case '{label}' does not exist\n  = help: {help}"))
            }),
    }
}

/// Checks that versions have a total order, which a history needs to number them.
pub(crate) fn check_order(case: &Case) -> Result<(), CliError> {
    match case
        .namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges())
    {
        None => Ok(()),
        Some(namespace) => Err(CliError::user(format!(
            "a history needs a total order of the versions of a key, but the replicas of namespace \
             `{}` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` or a clock \
             for this namespace",
            namespace.name
        ))),
    }
}

/// Memory for each operation of a history while it is recorded and checked, in bytes.
const BYTES_PER_OPERATION: f64 = 300.0;

/// Checks the memory limit: all operations of the trial are kept in memory.
pub(crate) fn check_size(scenario: &Scenario, case: &Case) -> Result<(), CliError> {
    let (operations, limit) = (case.operations(), scenario.max_memory.as_u64() as f64);
    let needed = operations * BYTES_PER_OPERATION;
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

pub(crate) fn check_trial(trial: u32, case: &Case) -> Result<(), CliError> {
    if trial < case.trials {
        return Ok(());
    }
    let count = pluralize(case.trials as usize, "trial");
    Err(CliError::user(format!(
        "trial {trial} does not exist: the scenario has {count}, numbered from 0"
    )))
}
