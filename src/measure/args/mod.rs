//! Command-line arguments. Doc comments on the clap types double as `--help` text.

mod calibrate;
mod location;
mod probe;
mod store_command;
mod validate;

use clap::Subcommand;

pub(crate) use calibrate::CalibrateArgs;
pub(crate) use location::aliases;
pub(crate) use probe::ProbeArgs;
pub(crate) use store_command::StoreCommand;
pub(crate) use validate::CardFormat;
pub(crate) use validate::ValidateArgs;

#[derive(Debug, Subcommand)]
pub enum MeasureCommand {
    /// Measure staleness in a real store
    ///
    /// Writes and reads a test key with the commands that you provide. Prints the stale-read rate
    /// and the time until a write is visible.
    #[command(after_help = probe::PROBE_EXAMPLES)]
    Probe(ProbeArgs),
    /// Derive scenario settings from logs and benchmarks
    ///
    /// Detects each file's format. Writes round-trip times, service times, arrival rates, and key
    /// popularity and sizes, where available. Comments in the output flag missing data and anything
    /// that could make the numbers misleading.
    #[command(after_help = calibrate::CALIBRATE_EXAMPLES)]
    Calibrate(CalibrateArgs),
    /// Compare a scenario's predictions with your measurements
    ///
    /// Compares predicted and measured latency, hit ratio, and stale-read rate, and suggests a
    /// cause if they differ. The exit code is 1 if the simulation does not fit, and 3 if more
    /// samples are needed.
    #[command(after_help = validate::VALIDATE_EXAMPLES)]
    Validate(ValidateArgs),
}
