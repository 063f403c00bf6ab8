//! `edgelag history`: the single operations of one trial.

mod export;
pub mod recording;

use crate::args::HistoryCommand;
use crate::failure::CliError;

pub(crate) fn history(command: &HistoryCommand) -> Result<(), CliError> {
    match command {
        HistoryCommand::Export(args) => export::export(args),
    }
}
