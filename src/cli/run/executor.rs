//! Delegates trials to remote workers.
//!
//! With `--executor`, a run requests trials from its parent process (such as the Python module),
//! which dispatches them to `edgelag worker`. The protocol is internal. Each request is a line on
//! stdout, prefixed with a control character that never appears in results.
//!
//! 1. The run sends `plan LENGTH` once, followed by the journal header.
//! 2. For each round, the run sends `trials CASE:TRIAL …`.
//! 3. Each worker reads a line of trials and the header, then writes journal entries.
//! 4. The parent forwards each worker's output to the run's stdin, prefixed with a length line. A
//!    length of 0 ends the round.

use std::collections::BTreeSet;
use std::io::{self, BufRead, Read, Write, stdin, stdout};

use edgelag_experiment::TrialId;

use super::journal::{JournalHeader, TrialIndex, parse_entries};
use crate::failure::CliError;

/// The ASCII record separator, which distinguishes requests from regular output.
const REQUEST_PREFIX: char = '\x1e';

/// The maximum size of a response's length line, in bytes.
const MAX_LINE_BYTES: u64 = 32;

/// Sends `bytes` to the parent process over stdout, flushing immediately.
pub(super) fn send(bytes: &[u8]) -> io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(bytes)?;
    out.flush()
}

/// Sends the journal header, which carries the scenario and the files that workers need.
pub(super) fn send_plan(header: &JournalHeader) -> Result<(), CliError> {
    let send_error = |error| CliError::io("sending the plan to the executor", &error);
    let plan = postcard::to_vec(header).map_err(|error| send_error(io::Error::other(error)))?;
    let line = format!("{REQUEST_PREFIX}plan {}\n", plan.len());
    send(&[line.as_bytes(), &plan].concat()).map_err(send_error)
}

/// Requests `trials` and passes each result to `save` once, retrying any that are missing. Ignores
/// corrupt, duplicate, and unsolicited entries.
///
/// Stops early if `on_progress` returns `false`, and fails if an attempt yields no new trials.
pub(super) fn request(
    index: &TrialIndex,
    trials: &[TrialId],
    on_progress: &dyn Fn(f64) -> bool,
    save: &dyn Fn(TrialId, &[u8]),
) -> io::Result<()> {
    let mut missing: BTreeSet<TrialId> = trials.iter().copied().collect();
    while !missing.is_empty() {
        let requested_count = missing.len();
        send_trials(&missing)?;

        while let Some(response) = read_response()? {
            for (trial, entry) in parse_entries(index, &response)? {
                if missing.remove(&trial) {
                    save(trial, &entry);
                    on_progress(1.0);
                }
            }
            if !on_progress(0.0) {
                return Ok(());
            }
        }

        if !on_progress(0.0) {
            return Ok(());
        }
        if missing.len() == requested_count {
            return Err(io::Error::other(
                "the workers returned none of the requested trials",
            ));
        }
    }
    Ok(())
}

fn send_trials(trials: &BTreeSet<TrialId>) -> io::Result<()> {
    let mut line = format!("{REQUEST_PREFIX}trials");
    for id in trials {
        line.push_str(&format!(" {}:{}", id.case, id.trial));
    }
    line.push('\n');
    send(line.as_bytes())
}

/// Reads one length-prefixed worker response from stdin. Returns `None` at EOF or when the round
/// ends.
fn read_response() -> io::Result<Option<Vec<u8>>> {
    let mut line = String::new();
    stdin().lock().take(MAX_LINE_BYTES).read_line(&mut line)?;
    let length = line.trim().parse().unwrap_or(0);

    let mut response = Vec::new();
    stdin().take(length).read_to_end(&mut response)?;
    if response.is_empty() {
        return Ok(None);
    }
    Ok(Some(response))
}
