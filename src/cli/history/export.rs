//! `edgelag history export`: the operations of one trial as CSV, for a consistency checker.

use std::io::{Write, stdout};

use edgelag_report::{HistoryColumns, WriteEnd, write_history};

use super::recording::record;
use crate::args::{ExportArgs, WriteEndArg};
use crate::failure::CliError;
use crate::output::{display_path, ignore_broken_pipe, print_message};
use crate::signals::{InterruptibleWriter, signal_exit_code};
use crate::source;

/// Runs the trial, and writes its operations to a file or to standard output.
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

    // A history can have gigabytes, and the same command gives it again.
    let result = out.write_with(|file| write(&mut InterruptibleWriter(file)));
    if result.is_err() && signal_exit_code().is_some() {
        let path = display_path(out.path());
        print_message(&format!("interrupted; {path} was not written"));
        return Ok(());
    }
    result
}
