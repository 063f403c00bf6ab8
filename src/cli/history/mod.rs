//! The `edgelag history` command, which exposes a trial's individual operations.

mod export;
pub mod recording;

use crate::args::HistoryCommand;
use crate::failure::CliError;

pub(crate) fn history(command: &HistoryCommand) -> Result<(), CliError> {
    match command {
        HistoryCommand::Export(args) => export::export(args),
    }
}
