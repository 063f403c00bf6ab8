//! Parses command-line durations, which use the same syntax as scenarios (`50ms`, `1min`).

use std::time::Duration as StdDuration;

use thiserror::Error;

use edgelag_base::{Duration, InputError};
use edgelag_scenario::text::parse_quantity;

/// The shortest accepted interval. Probing a real store runs user-supplied commands, which can't be
/// timed at a finer resolution.
const MIN_INTERVAL: StdDuration = StdDuration::from_millis(1);

/// An error parsing a duration argument.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TimeError {
    /// The input is not a valid duration. The message and help text share one line because clap
    /// embeds them in its own error line.
    #[error("{}", .0.to_single_line())]
    Malformed(InputError),
    #[error("it must be at least {minimum:?}")]
    TooShort { minimum: StdDuration },
}

/// Parses a duration argument.
///
/// # Errors
/// Fails if `text` is not a valid duration.
pub fn parse_duration(text: &str) -> Result<Duration, TimeError> {
    parse_quantity(text).map_err(TimeError::Malformed)
}

/// Parses a wall-clock interval.
///
/// # Errors
/// Fails if `text` is not a valid duration or is less than 1 ms.
pub fn parse_interval(text: &str) -> Result<StdDuration, TimeError> {
    let interval = StdDuration::from_nanos(parse_duration(text)?.as_nanos());
    if interval < MIN_INTERVAL {
        return Err(TimeError::TooShort {
            minimum: MIN_INTERVAL,
        });
    }
    Ok(interval)
}
