//! Splits a trial into equal time slices so that timelines and sampling windows line up.

use edgelag_base::{Duration, Time};

/// Number of slices per trial.
pub const SLICES: usize = 60;

/// Returns the slice width, rounded up so that the slices cover the whole trial.
pub fn slice_width(duration: Time) -> Duration {
    Duration::from_nanos(duration.as_nanos().div_ceil(SLICES as u64).max(1))
}
