//! Divides a trial into the equal time slices that timelines and sampling windows align with.

use edgelag_base::{Duration, Time};

/// Number of slices per trial.
pub const SLICES: usize = 60;

/// The length of the slices of a trial, rounded up so that they reach the end of the trial.
pub fn slice_width(duration: Time) -> Duration {
    Duration::from_nanos(duration.as_nanos().div_ceil(SLICES as u64).max(1))
}
