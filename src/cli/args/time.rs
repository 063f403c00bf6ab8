//! Times on the command line. They are written as in scenarios: `50ms`, `1min`.

use std::time::Duration as StdDuration;

use thiserror::Error;

use edgelag_base::{Duration, InputError};
use edgelag_scenario::text::parse_quantity;

/// Commands of the user cannot be timed more precisely.
const MIN_INTERVAL: StdDuration = StdDuration::from_millis(1);

/// Why a text is not the time that an option needs.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TimeError {
    /// It is no duration. clap quotes the message in a line of its own, so the help joins it.
    #[error("{}", .0.to_single_line())]
    Malformed(InputError),
    #[error("it must be at least {minimum:?}")]
    TooShort { minimum: StdDuration },
}

/// Parses a time of the command line.
///
/// # Errors
/// The text is no duration.
pub fn parse_duration(text: &str) -> Result<Duration, TimeError> {
    parse_quantity(text).map_err(TimeError::Malformed)
}

/// Parses a span of real time.
///
/// # Errors
/// The text is not a duration, or the duration is out of range.
pub fn parse_interval(text: &str) -> Result<StdDuration, TimeError> {
    let interval = StdDuration::from_nanos(parse_duration(text)?.as_nanos());
    if interval < MIN_INTERVAL {
        return Err(TimeError::TooShort {
            minimum: MIN_INTERVAL,
        });
    }
    Ok(interval)
}
