//! Trials on other machines. With `--executor`, a run asks its caller for trials, and the caller
//! has them run by `edgelag worker`. The Python module is such a caller; the protocol is not a
//! public interface.
//!
//! Requests go to standard output. Each is a line that starts with a control character, which
//! results never contain: once `plan LENGTH` followed by the header of the journal, then
//! `trials CASE:TRIAL …` for each round. A worker reads a line of trials and the header, and writes
//! entries of the journal. The caller passes each output of a worker to standard input, after a
//! line with its length. The length 0 ends the round.

use std::collections::BTreeSet;
use std::io::{self, BufRead, Read, Write, stdin, stdout};

use edgelag_experiment::TrialId;

use super::journal::{JournalHeader, TrialIndex, parse_entries};
use crate::failure::CliError;

/// Starts a request: the record separator of ASCII.
const REQUEST_PREFIX: char = '\x1e';

/// The maximum size of a response's length line, in bytes.
const MAX_LINE_BYTES: u64 = 32;

/// Writes to the caller at once.
pub(super) fn send(bytes: &[u8]) -> io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(bytes)?;
    out.flush()
}

/// Sends what workers need: the scenario with its files.
pub(super) fn send_plan(header: &JournalHeader) -> Result<(), CliError> {
    let send_error = |error| CliError::io("sending the plan to the executor", &error);
    let plan = postcard::to_stdvec(header).map_err(|error| send_error(io::Error::other(error)))?;
    let line = format!("{REQUEST_PREFIX}plan {}\n", plan.len());
    send(&[line.as_bytes(), &plan].concat()).map_err(send_error)
}

/// Asks for trials until each has been passed to `save` once, or `on_progress` returns `false`.
/// Damaged, repeated and unrequested entries are ignored.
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

/// The next output of a worker; `None` at the end of the round or of the input.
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
