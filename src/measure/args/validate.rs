//! Arguments for `edgelag validate`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum, ValueHint};

use edgelag_cli::args::{ExecutionArgs, ForceArg, OverrideArgs};

use super::location::LocationArg;

pub(super) const VALIDATE_EXAMPLES: &str = "Examples:
  edgelag validate my.toml latencies.csv
  edgelag validate my.toml k6-fra.csv k6-sin.csv --format markdown

Files are tables with columns such as location, operation, count, p50_ms, mean_ms, hit_ratio and \
        stale_rate;
load generator results; and `edgelag probe` output.";

#[derive(Debug, ClapArgs)]
pub struct ValidateArgs {
    /// A results folder, a scenario file, `preset:NAME`, or `-` for standard input
    #[arg(value_name = "DIR|SCENARIO", value_hint = ValueHint::AnyPath)]
    pub(crate) scenario: PathBuf,
    /// Measurement files, optionally gzipped
    #[arg(required = true, value_name = "MEASURED", value_hint = ValueHint::FilePath)]
    pub(crate) files: Vec<PathBuf>,
    /// Map a file, hostname, or address to a location; repeatable
    #[arg(long, value_name = "NAME=LOCATION")]
    pub(crate) location: Vec<LocationArg>,
    #[command(flatten)]
    pub(crate) edits: OverrideArgs,
    #[command(flatten)]
    pub(crate) execution_args: ExecutionArgs,
    /// Write an SVG chart of measured vs. predicted values to a file
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) chart: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: ForceArg,
    /// Output format
    #[arg(long, value_enum, default_value_t = CardFormat::Human)]
    pub(crate) format: CardFormat,
}

/// The output format for the validation report.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum CardFormat {
    /// The verdict and a table
    Human,
    /// All values with their intervals
    Json,
    /// The verdict and a table, for a document or CI job summary
    Markdown,
}
