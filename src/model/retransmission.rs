//! Models TCP-style retransmission with exponential backoff, which can stall a connection after its
//! link recovers.
//!
//! For example, retries go out 0.2, 0.6, 1.4, 3.0, and 6.2 s after a loss, so a 4 s outage causes a
//! 6.2 s stall.

use std::ops::Range;

use edgelag_base::{Duration, Time};

/// The initial retransmission timeout (RTO), equal to Linux's TCP minimum. Each further loss
/// doubles it.
pub const RETRANSMISSION_TIMEOUT: Duration = Duration::from_millis(200);
/// Caps the exponential backoff at about 100 s.
const MAX_DOUBLINGS: u32 = 9;

/// Replicas reconnect after this long without a response. The value matches the defaults in Redis
/// (`repl-timeout`) and PostgreSQL (`wal_sender_timeout`).
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the retransmission timeout for a message with `prior_losses` earlier losses.
pub fn retransmission_timeout(prior_losses: u32) -> Duration {
    Duration::from_nanos(RETRANSMISSION_TIMEOUT.as_nanos() << prior_losses.min(MAX_DOUBLINGS))
}

/// Returns the time at which a connection recovers after losing a message at the start of a link
/// `outage`. Once the link is back, recovery takes a retransmission or a reconnect, whichever comes
/// first.
pub fn resumes_after(outage: Range<Time>) -> Time {
    let mut retry_at = outage.start;
    let mut losses = 0;
    while retry_at < outage.end {
        retry_at = retry_at + retransmission_timeout(losses);
        losses += 1;
    }

    let reconnect_at = outage.end.max(outage.start + RECONNECT_TIMEOUT);
    retry_at.min(reconnect_at)
}
