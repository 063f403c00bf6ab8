//! Trials on other machines. With `--executor`, a sweep asks its caller for trials, and the caller
//! has them run by `edgelag worker`. The Python module is such a caller; the protocol is not a
//! public interface.
//!
//! Requests go to standard output. Each is a line that starts with a control character, which
//! results never contain: once `plan LENGTH` followed by the header of the journal, then
//! `trials CASE:TRIAL …` for each round. A worker reads a line of trials and the header, and writes
//! entries of the journal. The caller passes each output of a worker to standard input, after a
//! line with its length. The length 0 ends the round.

use std::collections::BTreeSet;
use std::io::{self, BufRead, Error, Read, Write, stdin, stdout};

use super::journal::trials_in;
use crate::failure::CliError;
use crate::input_files::InputFile;
use edgelag_experiment::{JournalHeader, TrialId};

/// Starts a request: the record separator of ASCII.
const REQUEST: char = '\x1e';

pub(super) fn send(bytes: &[u8]) -> io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(bytes).and_then(|()| out.flush())
}

/// Sends what workers need: the scenario with its files.
pub(super) fn send_plan(header: &JournalHeader, files: &[InputFile]) -> Result<(), CliError> {
    let files = files
        .iter()
        .map(InputFile::for_shard)
        .collect::<Result<_, _>>()?;
    postcard::to_stdvec(&JournalHeader {
        files,
        ..header.clone()
    })
    .map_err(Error::other)
    .and_then(|plan| send(&[format!("{REQUEST}plan {}\n", plan.len()).as_bytes(), &plan].concat()))
    .map_err(|error| CliError::io("sending the plan to the executor", &error))
}

/// Asks for trials until each has been passed to `save` once, or `proceed` returns `false`.
/// Damaged, repeated and unrequested entries are ignored.
pub(super) fn request(
    header: &JournalHeader,
    jobs: &[TrialId],
    proceed: &dyn Fn(f64) -> bool,
    save: &dyn Fn(TrialId, &[u8]),
) -> io::Result<()> {
    let mut missing: BTreeSet<TrialId> = jobs.iter().copied().collect();
    while !missing.is_empty() {
        let requested = missing.len();
        let list: String = missing
            .iter()
            .map(|job| format!(" {}:{}", job.case, job.trial))
            .collect();
        send(format!("{REQUEST}trials{list}\n").as_bytes())?;
        while let Some(answer) = read_answer()? {
            for (job, entry) in trials_in(header, &answer)?
                .iter()
                .filter(|(job, _)| missing.remove(job))
            {
                save(*job, entry);
                proceed(1.0);
            }
            if !proceed(0.0) {
                break;
            }
        }
        if !proceed(0.0) {
            break;
        }
        if missing.len() == requested {
            return Err(Error::other(
                "the workers returned none of the requested trials",
            ));
        }
    }
    Ok(())
}

/// The next output of a worker; `None` at the end of the round or of the input.
fn read_answer() -> io::Result<Option<Vec<u8>>> {
    let (mut line, mut answer) = (String::new(), Vec::new());
    stdin().lock().take(32).read_line(&mut line)?;
    stdin()
        .take(line.trim().parse().unwrap_or(0))
        .read_to_end(&mut answer)?;
    Ok(Some(answer).filter(|answer| !answer.is_empty()))
}
