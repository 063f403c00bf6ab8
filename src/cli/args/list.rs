//! Arguments for `edgelag list`.

use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub enum ListCommand {
    /// List built-in real-system models
    Presets {
        /// Print this preset and its data sources
        name: Option<String>,
    },
    /// List built-in prices for cost estimates
    Prices {
        /// Print a price list, its source, and date
        name: Option<String>,
    },
    /// List built-in locations: city, country, region, and population
    Locations {
        /// Filter locations by text in any column, e.g. `tokyo`, `DE`, or `europe`
        filter: Option<String>,
    },
    /// List metrics for thresholds and result files
    Metrics,
}
