//! Arguments of `edgelag play`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};
use edgelag_command::Hosts;

#[derive(Debug, ClapArgs)]
pub struct PlayArgs {
    /// The scenario to start with: a file, `preset:NAME`, or `-` for standard input [default: an example]
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) scenario: Option<PathBuf>,
    /// Address of the server
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:9200")]
    pub(crate) address: SocketAddr,
    #[command(flatten)]
    pub(crate) hosts: Hosts,
    /// Write the page to a file instead of serving it; needs --engine
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with = "address")]
    #[arg(requires = "engine")]
    pub(crate) out: Option<PathBuf>,
    /// The engine for browsers, which `tools/wasm/build.sh` builds: the page then needs no server
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) engine: Option<PathBuf>,
}

impl PlayArgs {
    /// The end of the help text.
    pub const EXAMPLES: &str = "\
Examples:
  edgelag play                          start with an example
  edgelag play my.toml                  start with your scenario
  edgelag play --engine target/wasm/engine.wasm -o playground.html
                                        write the page; put it on any web server, or open it from the disk";
}
