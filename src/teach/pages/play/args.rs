//! Command-line arguments for `edgelag play`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};

use edgelag_cli::AllowedHosts;
use edgelag_cli::args::ForceArg;

#[derive(Debug, ClapArgs)]
pub struct PlayArgs {
    /// Open the playground with this scenario: a file, `preset:NAME`, or `-` for standard input
    #[arg(value_hint = ValueHint::FilePath)]
    pub(crate) scenario: Option<PathBuf>,
    /// Address to listen on
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:9200")]
    pub(crate) address: SocketAddr,
    #[command(flatten)]
    pub(crate) hosts: AllowedHosts,
    /// Open the playground with an example, instead of "Catch the old value"
    #[arg(long, conflicts_with = "playground")]
    pub(crate) only_playground: bool,
    /// Save the page as a single file instead of serving it
    #[arg(
        short,
        long,
        value_name = "FILE",
        value_hint = ValueHint::FilePath,
        conflicts_with = "address"
    )]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: ForceArg,
    /// URL of your published playground, so that the saved game can link to the lessons
    #[arg(
        long,
        value_name = "URL",
        requires = "out",
        conflicts_with = "scenario"
    )]
    pub(crate) playground: Option<String>,
    /// Embed this WebAssembly engine, built by `tools/wasm/build.sh`, so that the page needs no
    /// server
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) engine: Option<PathBuf>,
    /// Handle one server request from standard input
    #[arg(long, hide = true)]
    pub(crate) answer: bool,
}

impl PlayArgs {
    /// Usage examples appended to `--help`.
    pub const EXAMPLES: &str = "Examples:
  edgelag play                          start with \"Catch the old value\"
  edgelag play my.toml                  open the playground with your scenario
  edgelag play -o index.html            write \"Catch the old value\" for any web server
  edgelag play --only-playground --engine target/wasm/engine.wasm -o playground.html
                                        write the playground; put it on any web server, or open it \
                                locally";
}
