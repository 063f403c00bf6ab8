//! Arguments for `edgelag history`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum, ValueHint};

use super::force::ForceArg;
use super::scenario::ScenarioArgs;

#[derive(Debug, Subcommand)]
pub enum HistoryCommand {
    /// Write every operation of one trial as CSV, for a consistency checker
    ///
    /// Columns: client (group/location/user); op (read, write, delete; an update appears as a read
    /// and a write by the same client); key; value (empty for "not found" and for the initial
    /// value); start_ns; end_ns; ok (ok, fail, info); version (position in the key's write order).
    /// Without sessions, each operation counts as a separate client. Includes warm-up operations,
    /// but not probes.
    Export(ExportArgs),
}

#[derive(Debug, ClapArgs)]
pub struct ExportArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    #[command(flatten)]
    pub(crate) trial: TrialArgs,
    /// File to write [default: standard output]
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: ForceArg,
    /// Meaning of end_ns for writes: use `commit` to check staleness, `return` to check sessions
    /// and linearizability
    #[arg(long, value_enum, default_value_t = WriteEndArg::Return, value_name = "WHICH")]
    pub(crate) write_end: WriteEndArg,
    /// Add columns computed by edgelag: behind, stale_by_ns, and violations (of session
    /// guarantees)
    #[arg(long)]
    pub(crate) verdicts: bool,
}

/// Arguments that select a single trial from a scenario.
#[derive(Debug, ClapArgs)]
pub struct TrialArgs {
    /// Sweep case or comparison variant, as listed by `edgelag check`
    #[arg(long, value_name = "LABEL")]
    pub case: Option<String>,
    /// Trial number, starting at 0
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub trial: u32,
}

/// The event that defines a write's end time in an exported history.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum WriteEndArg {
    /// The client receives the response
    Return,
    /// The write commits
    Commit,
}
