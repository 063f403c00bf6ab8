//! Arguments of `edgelag verify`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum, ValueHint};

use super::{OverrideArgs, TrialArgs};

#[derive(Debug, ClapArgs)]
pub struct VerifyArgs {
    /// A scenario file, `preset:NAME`, or `-` for standard input
    #[arg(required_unless_present = "history", value_hint = ValueHint::FilePath)]
    pub(crate) scenario: Option<PathBuf>,
    /// Check this file instead: CSV with the columns client, op, key, value, start_ns, end_ns, ok
    /// and optionally version
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath,
        conflicts_with_all = ["scenario", "OverrideArgs", "TrialArgs"])]
    pub(crate) history: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) edits: OverrideArgs,
    #[command(flatten)]
    pub(crate) trial: TrialArgs,
    /// Require only these guarantees; `sessions` stands for the last four [default: all]
    #[arg(long, value_name = "GUARANTEE", value_delimiter = ',', value_parser = [
        "linearizability", "sessions", "read_your_writes", "monotonic_reads",
        "monotonic_writes", "writes_follow_reads"])]
    pub(crate) require: Vec<String>,
    /// File for a space-time diagram of the first violation, as SVG
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) chart: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = VerifyFormat::Human)]
    pub(crate) format: VerifyFormat,
}

/// Output formats of a verification.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum VerifyFormat {
    Human,
    Json,
}
