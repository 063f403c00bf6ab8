//! Command-line arguments for `edgelag serve`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};

use edgelag_base::Duration;
use edgelag_cli::args::ForceArg;
use edgelag_cli::{AllowedHosts, ScenarioArgs};

use crate::clock::ClockMode;

#[derive(Debug, ClapArgs)]
pub struct ServeArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Address to listen on. Other programs on this machine can use it; there is no authentication
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:9100")]
    pub(crate) address: SocketAddr,
    #[command(flatten)]
    pub(crate) hosts: AllowedHosts,
    /// Simulated clock speed: `real`, a speedup like `10x`, or `manual` (advances only on
    /// operations or on request)
    #[arg(long, value_name = "PACE", default_value = "real")]
    pub(crate) clock: ClockMode,
    /// Session duration, in simulated time
    #[arg(long, value_name = "TIME", default_value = "1d", value_parser = edgelag_cli::parse_duration)]
    pub(crate) duration: Duration,
    /// Disable the scenario's clients. By default, they read the keys that you write, which
    /// keeps caches warm
    #[arg(long)]
    pub(crate) no_traffic: bool,
    /// Open an extra port per client location, and print a matching workerd configuration
    #[arg(long)]
    pub(crate) port_per_location: bool,
    /// Write each operation to a file, as JSON lines
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) log: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: ForceArg,
}

impl ServeArgs {
    /// Usage examples appended to the `--help` output.
    pub const EXAMPLES: &str = "Examples:
  edgelag serve preset:workers-kv --port-per-location      a port for each location, and a workerd \
        configuration
  edgelag serve my.toml --clock manual --no-traffic        for tests: time moves only when the \
        test moves it
  curl -X POST 'http://127.0.0.1:9100/edgelag/advance?seconds=60'
  curl http://127.0.0.1:9100/edgelag/log";
}
