//! The command-line arguments. Their doc comments are the help texts.

mod calibrate;
mod place;
mod probe;
mod store_command;
mod validate;

use clap::Subcommand;

pub(crate) use calibrate::CalibrateArgs;
pub(crate) use place::places;
pub(crate) use probe::ProbeArgs;
pub(crate) use store_command::StoreCommand;
pub(crate) use validate::CardFormat;
pub(crate) use validate::ValidateArgs;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Measure how stale the reads of a real store are
    ///
    /// Writes to a new key with one command of yours and reads it with another, at the rates that
    /// you set. Prints the share of stale reads and the time until a write is visible.
    #[command(after_help = probe::PROBE_EXAMPLES)]
    Probe(ProbeArgs),
    /// Turn your own measurements into a part of a scenario
    ///
    /// Recognises each file by its content. Writes round trips, service times, arrival rates, and
    /// the popularity and sizes of keys, as far as the files contain them. Comments say what is
    /// missing, and what would make the numbers misleading.
    #[command(after_help = calibrate::CALIBRATE_EXAMPLES)]
    Calibrate(CalibrateArgs),
    /// Compare what a scenario predicts with what you measured
    ///
    /// Runs the scenario and puts its latencies, hit ratios and shares of stale reads beside yours,
    /// with the intervals of both. If they differ, it names what explains the difference. The exit
    /// code is 1 if the simulation does not fit, and 3 if more samples are needed.
    #[command(after_help = validate::VALIDATE_EXAMPLES)]
    Validate(ValidateArgs),
}
