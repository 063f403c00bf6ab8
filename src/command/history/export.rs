//! `edgelag history export`: the operations of one trial as CSV, for a consistency checker.

use std::io::{Write, stdout};

use edgelag_report::{HistoryColumns, WriteEnd, write_history};

use super::recording::record;
use crate::args::{ExportArgs, WriteEndArg};
use crate::failure::CliError;
use crate::folder::write_named;
use crate::output::printed;
use crate::source;

/// Runs the trial, and writes its operations to a file or to standard output.
pub(super) fn export(args: &ExportArgs) -> Result<(), CliError> {
    let scenario = source::scenario(&args.scenario)?.scenario;
    let (case, trial) = record(&scenario, &args.trial)?;

    let write_end = match args.write_end {
        WriteEndArg::Return => WriteEnd::Return,
        WriteEndArg::Commit => WriteEnd::Commit,
    };
    let columns = if args.judged {
        HistoryColumns::Judged
    } else {
        HistoryColumns::Observed
    };

    let write = |out: &mut dyn Write| write_history(out, case, &trial, write_end, columns);
    match &args.out {
        Some(path) => write_named(path, write).map_err(CliError::on_path("writing", path)),
        None => printed(write(&mut stdout().lock())),
    }
}
