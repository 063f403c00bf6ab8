//! Errors for requests that the store rejects. Simulated failures are reported as operation results
//! instead.

/// The reason the store rejected a request. Rejected requests have no side effects.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("The session has reached its duration; restart it with a longer --duration")]
    BeyondEnd,
    #[error("The simulation has ended")]
    Ended,
    #[error("Cannot create a session: {reason}")]
    NoNewSession { reason: String },
    #[error(
        "The server uses more than its {} MiB of memory; reset sessions, or raise limits.memory",
        limit >> 20
    )]
    OutOfMemory { limit: usize },
    #[error(
        "replicated and cached values across all sessions exceed {} MiB",
        limit >> 20
    )]
    NoRoomForValues { limit: usize },
    #[error(
        "the scenario has only {limit} keys, and deleted or missing keys count until they leave \
         all caches; increase keys.count, or start without simulated clients: --no-traffic"
    )]
    NoRoomForKeys { limit: usize },
    #[error("The namespace would have {keys} keys; the limit is {limit}.")]
    KeyLimit { keys: usize, limit: u64 },
    #[error("The namespace would have {bytes} bytes of values; the limit is {limit}.")]
    DataLimit { bytes: usize, limit: u64 },
    #[error("The log has no stale read with the id {id}")]
    NoStaleRead { id: u64 },
    #[error("the session was too long to explain this read")]
    NotRecorded,
}
