//! The timer that sends collected messages together.

use rand::RngExt;

use crate::{Duration, RngStream, Time};

/// The time from `now` until the next batch leaves, if one leaves in each `period`; zero if the
/// period is zero, or a batch leaves at this instant. `phase_stream` determines when in each period
/// that is, so it must be the same for all messages.
pub fn wait_for_batch(period: Duration, now: Time, phase_stream: RngStream) -> Duration {
    let period = period.as_nanos();
    if period == 0 {
        return Duration::ZERO;
    }

    // Both are offsets within a period.
    let batch_offset = phase_stream.rng().random_range(0..period);
    let now_offset = now.ordinal() % period;
    Duration::from_nanos((batch_offset + period - now_offset) % period)
}
