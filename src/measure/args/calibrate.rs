//! Arguments for `edgelag calibrate`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};

use edgelag_cli::args::ForceArg;

use super::location::LocationArg;

pub(super) const CALIBRATE_EXAMPLES: &str = "\
Examples:
  edgelag calibrate k6.csv -o measured.toml    for a scenario with extends = \"measured.toml\"
  edgelag calibrate ping-*.txt access.log --location 10.1.2.3=FRA

Formats: Prometheus queries, OpenTelemetry traces and metrics, CloudWatch, exported dashboards,
HdrHistogram, k6, hey, wrk2, YCSB, redis-benchmark, pgbench, nginx and Apache access logs,
CloudFront and Cloudflare logs, ping, fping, mtr, curl -w, RTT matrices.";

#[derive(Debug, ClapArgs)]
pub struct CalibrateArgs {
    /// Files in any of the formats below, optionally gzipped
    #[arg(required = true, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) files: Vec<PathBuf>,
    /// Map a hostname or address in the files to a location; repeatable
    #[arg(long, value_name = "NAME=LOCATION")]
    pub(crate) location: Vec<LocationArg>,
    /// File to write [default: standard output]
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: ForceArg,
}
