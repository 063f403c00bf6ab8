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
const REPLACED_AFTER: Duration = Duration::from_secs(60);

/// The time until a connection sends a message again that was lost `losses` times before.
pub fn retransmission_timeout(losses: u32) -> Duration {
    Duration::from_nanos(RETRANSMISSION_TIMEOUT.as_nanos() << losses.min(MAX_DOUBLINGS))
}

/// The time at which connections that lost a message at the beginning of a link failure work again:
/// at their first retry after its end, or when they are replaced.
pub fn resumes_after(failure: Range<Time>) -> Time {
    let mut retry = failure.start;
    let mut losses = 0;
    while retry < failure.end {
        retry = retry + retransmission_timeout(losses);
        losses += 1;
    }

    let replaced = failure.end.max(failure.start + REPLACED_AFTER);
    retry.min(replaced)
}
