//! The `edgelag list` command, which prints the built-in presets, price lists, locations, and
//! metrics.

mod locations;
mod metrics;
mod presets;
mod prices;

use crate::args::ListCommand;
use crate::failure::CliError;

pub(crate) fn list(command: &ListCommand) -> Result<(), CliError> {
    match command {
        ListCommand::Presets { name: None } => presets::list(),
        ListCommand::Presets { name: Some(name) } => presets::show(name),
        ListCommand::Prices { name: None } => prices::list(),
        ListCommand::Prices { name: Some(name) } => prices::show(name),
        ListCommand::Locations { filter } => locations::list(filter.as_deref()),
        ListCommand::Metrics => metrics::list(),
    }
}
