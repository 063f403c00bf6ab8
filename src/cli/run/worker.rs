//! The `edgelag worker` command, which runs a batch of trials for an [executor](super::executor).

use std::io::{Read, stdin};
use std::process::ExitCode;
use std::sync::OnceLock;

use edgelag_experiment::TrialId;

use super::executor::send;
use super::journal::{JournalHeader, TrialIndex, encode_entry};
use super::trials::simulate;
use crate::args::ExecutionArgs;
use crate::failure::CliError;
use crate::signals::Signals;
use crate::{execution, source};

/// A batch of trials to run, plus the header needed to load their cases.
struct Task {
    header: JournalHeader,
    index: TrialIndex,
    trials: Vec<TrialId>,
}

/// Reads a task from stdin, runs its trials, and writes the results to stdout as journal entries.
pub(crate) fn worker(args: &ExecutionArgs) -> Result<ExitCode, CliError> {
    let mut input = Vec::new();
    stdin()
        .read_to_end(&mut input)
        .map_err(|error| CliError::io("reading standard input", &error))?;
    let Some(task) = Task::parse(&input) else {
        return Err(CliError::user(
            "standard input is not a task for this version of edgelag",
        ));
    };

    let loaded = task.header.load("the task")?;
    let plan = execution::plan(args, &loaded.scenario);
    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);

    let write_error = OnceLock::new();
    let on_progress = |_| signals.exit_code().is_none() && write_error.get().is_none();
    let save = |trial, result| {
        if let Err(error) = send(&encode_entry(&task.index, trial, &result)) {
            write_error.get_or_init(|| error);
        }
    };
    simulate(
        &plan,
        &task.trials,
        execution::threads(args),
        &on_progress,
        &save,
    )?;

    source::check_traces(&loaded.scenario)?;
    if let Some(error) = write_error.get() {
        return Err(CliError::io("writing to standard output", error));
    }
    Ok(signals
        .exit_code()
        .map_or(ExitCode::SUCCESS, ExitCode::from))
}

impl Task {
    /// Parses a line of `CASE:TRIAL` pairs followed by a postcard-encoded header. Returns `None` if
    /// the input is malformed or lists a trial outside the run.
    fn parse(input: &[u8]) -> Option<Task> {
        let line_end = input.iter().position(|&byte| byte == b'\n')?;
        let line = str::from_utf8(&input[..line_end]).ok()?;
        let header = postcard::from_bytes(&input[line_end + 1..]).ok();
        let header = header.filter(JournalHeader::is_valid)?;
        let index = TrialIndex::new(&header);

        let mut trials = Vec::new();
        for pair in line.split_whitespace() {
            let (case, trial) = pair.split_once(':')?;
            let id = TrialId {
                case: case.parse().ok()?,
                trial: trial.parse().ok()?,
            };
            if !index.contains(id) {
                return None;
            }
            trials.push(id);
        }
        Some(Task {
            header,
            index,
            trials,
        })
    }
}
