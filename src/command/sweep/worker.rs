//! `edgelag worker`: runs a task of an [executor](super::executor).

use std::io::{Read, stdin};
use std::process::ExitCode;
use std::sync::OnceLock;

use super::executor::send;
use super::merge::load;
use super::trials::simulate;
use crate::args::ExecutionArgs;
use crate::failure::CliError;
use crate::signals::Signals;
use crate::{execution, source};
use edgelag_experiment::{JournalHeader, TrialId};

/// Runs the trials that standard input names.
pub(crate) fn worker(args: &ExecutionArgs) -> Result<ExitCode, CliError> {
    let mut input = Vec::new();
    stdin()
        .read_to_end(&mut input)
        .map_err(|error| CliError::io("reading standard input", &error))?;
    let task = parse_task(&input).ok_or("standard input is not a task of this version of edgelag");
    let (jobs, header) = task.map_err(CliError::user)?;
    let loaded = load(&header, "the task")?;
    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);
    let failure = OnceLock::new();
    let proceed = |_| signals.exit_code().is_none() && failure.get().is_none();
    let save = |_, entry: &[u8]| drop(send(entry).map_err(|error| failure.set(error)));
    let plan = execution::plan(args, &loaded.scenario);
    simulate(
        &plan,
        &header,
        &jobs,
        execution::threads(args),
        &proceed,
        &save,
    )?;
    source::check_traces(&loaded.scenario)?;
    match failure.get() {
        Some(error) => Err(CliError::io("writing to standard output", error)),
        None => Ok(signals
            .exit_code()
            .map_or(ExitCode::SUCCESS, ExitCode::from)),
    }
}

fn parse_task(input: &[u8]) -> Option<(Vec<TrialId>, JournalHeader)> {
    let (list, header) = input.split_at(input.iter().position(|&byte| byte == b'\n')? + 1);
    let header: JournalHeader = postcard::from_bytes(header).ok()?;
    let job = |text: &str| {
        let (case, trial) = text.split_once(':')?;
        let job = TrialId {
            case: case.parse().ok()?,
            trial: trial.parse().ok()?,
        };
        (job.trial < header.cases.get(job.case)?.1).then_some(job)
    };
    let jobs = str::from_utf8(list)
        .ok()?
        .split_whitespace()
        .map(job)
        .collect::<Option<_>>()?;
    Some((jobs, header))
}
