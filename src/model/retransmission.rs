//! When connections send a lost message again. Like TCP, they double their timeout each time.

use std::ops::Range;

use edgelag_base::{Duration, Time};

/// Time until a connection retransmits a lost message: the minimum of TCP on Linux. It doubles with
/// each further loss.
pub const RETRANSMISSION_TIMEOUT: Duration = Duration::from_millis(200);
/// After this number of doublings, the retransmission timeout stays constant, at about 100 s.
const MAX_DOUBLINGS: u32 = 9;

/// After this time without a response, replicas open a new connection. It is the default of Redis
/// (`repl-timeout`) and PostgreSQL (`wal_sender_timeout`).
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// The time until a connection sends a message again that was lost `losses` times before.
pub fn retransmission_timeout(prior_losses: u32) -> Duration {
    Duration::from_nanos(RETRANSMISSION_TIMEOUT.as_nanos() << prior_losses.min(MAX_DOUBLINGS))
}

/// The time at which connections that lost a message at the beginning of a link failure work again:
/// at their first retry after its end, or when they are replaced.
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
