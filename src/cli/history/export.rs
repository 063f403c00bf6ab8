//! The `edgelag history export` command, which writes a trial's operations as CSV for external
//! consistency checkers.

use std::io::{Write, stdout};

use edgelag_report::{HistoryColumns, WriteEnd, write_history};

use super::recording::record;
use crate::args::{ExportArgs, WriteEndArg};
use crate::failure::CliError;
use crate::output::{display_path, ignore_broken_pipe, print_message};
use crate::signals::{InterruptibleWriter, signal_exit_code};
use crate::source;

/// Runs the selected trial and writes its history to a file or stdout.
pub(super) fn export(args: &ExportArgs) -> Result<(), CliError> {
    let scenario = source::scenario(&args.scenario)?.scenario;
    let out = args.force.claim_if_given(args.out.as_deref())?;
    let (case, trial) = record(&scenario, &args.trial)?;

    let write_end = match args.write_end {
        WriteEndArg::Return => WriteEnd::Return,
        WriteEndArg::Commit => WriteEnd::Commit,
    };
    let columns = if args.verdicts {
        HistoryColumns::Checked
    } else {
        HistoryColumns::Observed
    };

    let write = |out: &mut dyn Write| write_history(out, case, &trial, write_end, columns);
    let Some(out) = out else {
        return ignore_broken_pipe(write(&mut stdout().lock()));
    };

    // Let a signal abort the write. A history can run to gigabytes, and rerunning the command
    // reproduces it.
    let result = out.write_with(|file| write(&mut InterruptibleWriter(file)));
    if result.is_err() && signal_exit_code().is_some() {
        let path = display_path(out.path());
        print_message(&format!("interrupted; {path} was not written"));
        return Ok(());
    }
    result
}
