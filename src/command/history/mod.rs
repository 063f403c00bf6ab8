//! `edgelag history`: the single operations of one trial, or of a real store.

mod export;
pub(crate) mod recording;
mod verify;

use std::process::ExitCode;

use crate::args::HistoryCommand;
use crate::failure::CliError;

pub(crate) fn history(command: &HistoryCommand) -> Result<ExitCode, CliError> {
    match command {
        HistoryCommand::Verify(args) => verify::verify(args),
        HistoryCommand::Export(args) => export::export(args).map(|()| ExitCode::SUCCESS),
    }
}
