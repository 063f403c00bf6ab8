//! Models the delay that messages incur when they're batched and flushed on a timer.

use rand::RngExt;

use crate::{Duration, RngStream, Time};

/// Returns the time from `now` until the next flush, given one flush per `period`. Returns zero if
/// `period` is zero or a flush falls exactly on `now`.
///
/// `phase_stream` sets the timer's phase, so pass the same stream for every message.
pub fn wait_for_batch(period: Duration, now: Time, phase_stream: RngStream) -> Duration {
    let period = period.as_nanos();
    if period == 0 {
        return Duration::ZERO;
    }

    // Both offsets are relative to the start of a period.
    let batch_offset = phase_stream.rng().random_range(0..period);
    let now_offset = now.ordinal() % period;
    Duration::from_nanos((batch_offset + period - now_offset) % period)
}
