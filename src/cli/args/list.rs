//! Arguments for `edgelag list`.

use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub enum ListCommand {
    /// The built-in models of real systems
    Presets {
        /// Print this one, with the sources of its numbers
        name: Option<String>,
    },
    /// The built-in price lists for cost estimates
    Prices {
        /// Print this one, with its source and date
        name: Option<String>,
    },
    /// The built-in locations with city, country, region and population
    Locations {
        /// Only locations with this text in any column, e.g. `tokyo`, `DE` or `europe`
        filter: Option<String>,
    },
    /// The metrics that thresholds and result files use
    Metrics,
}
