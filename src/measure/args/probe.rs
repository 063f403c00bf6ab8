//! Arguments for `edgelag probe`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args as ClapArgs, ValueHint};

use edgelag_cli::args::{ForceArg, parse_interval};

use super::store_command::StoreCommand;

pub(super) const PROBE_EXAMPLES: &str = "Examples:
  edgelag probe --put 'redis-cli -p 7001 set {key} {value}' --get 'redis-cli -p 7002 get {key}'
  edgelag probe --put 'FRA=curl -sf -X PUT -d {value} https://fra.example/{key}' \\
    --get 'FRA=curl -sf https://fra.example/{key}' --get 'SIN=curl -sf https://sin.example/{key}'

Commands run without a shell. A write counts from its response, so run the probe near the location that accepts writes.";

#[derive(Debug, ClapArgs)]
pub struct ProbeArgs {
    /// Command that writes {value} to {key}
    #[arg(long, value_name = "[LOCATION=]COMMAND", value_parser = StoreCommand::parse_put)]
    pub(crate) put: StoreCommand,
    /// Command whose output contains the value of {key}; repeat for multiple locations. If it
    /// succeeds without printing the value, the key counts as missing
    #[arg(
        long,
        required = true,
        value_name = "[LOCATION=]COMMAND",
        value_parser = StoreCommand::parse_get
    )]
    pub(crate) get: Vec<StoreCommand>,
    /// Number of writes, at random times
    #[arg(
        long,
        value_name = "N",
        default_value_t = 100,
        value_parser = clap::value_parser!(u32).range(1..=1_000_000)
    )]
    pub(crate) writes: u32,
    /// Mean time between writes
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_interval)]
    pub(crate) write_every: Duration,
    /// Read interval per location; limits the measurement resolution
    #[arg(long, value_name = "TIME", default_value = "50ms", value_parser = parse_interval)]
    pub(crate) read_every: Duration,
    /// Timeout for each command, and for the first write to become visible
    #[arg(long, value_name = "TIME", default_value = "1min", value_parser = parse_interval)]
    pub(crate) limit: Duration,
    /// Log all reads and writes to a file, in `edgelag history export` format
    #[arg(
        short,
        long,
        value_name = "FILE",
        default_value = "probe.csv",
        value_hint = ValueHint::FilePath
    )]
    pub(crate) out: PathBuf,
    #[command(flatten)]
    pub(crate) force: ForceArg,
}
