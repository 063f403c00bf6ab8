//! The event types that make up a key trace.

use edgelag_base::{Failure, LocationIx, ReplicaIx, RngStream, Time, Version};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::replication::Message;

use crate::oracle::{LossCause, ReadCheck, ResponseSource};

/// A correlation ID for a client operation or background refresh.
///
/// Every fetch and message that the request triggers carries the same ID. IDs are stable across
/// reruns of a trial.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TraceId(u64);

impl TraceId {
    pub(crate) const fn new(rng_stream: RngStream) -> TraceId {
        TraceId(rng_stream.bits())
    }
}

/// A timestamped event that involves the traced key.
#[derive(Clone, Copy, Debug)]
pub struct TraceStep {
    /// When the event occurred.
    pub at: Time,
    /// The event type and details.
    pub kind: StepKind,
}

/// A trace event's type and details. Each `trace_id` identifies the request that the event belongs
/// to.
#[derive(Clone, Copy, Debug)]
pub enum StepKind {
    /// A client receives a read response, either for a plain read or as part of an update.
    ReadCompleted {
        /// The completed read.
        trace_id: TraceId,
        /// The client's location.
        location: LocationIx,
        /// The zero-based index of the first-tier sub-cache that the read used.
        sub_cache: u16,
        /// When the read started.
        started_at: Time,
        /// Where the response came from.
        source: ResponseSource,
        /// The returned version and the time it was read from a replica.
        response: ReadResponse,
        /// The oracle's staleness check for this read.
        check: ReadCheck,
    },
    /// One attempt at an operation fails.
    Failed {
        /// The failed attempt.
        trace_id: TraceId,
        /// Why the attempt failed.
        failure: Failure,
    },
    /// A client hedges an outstanding read by sending a duplicate.
    Hedged {
        /// The original read.
        trace_id: TraceId,
        copy: TraceId,
        /// The client's location.
        from: LocationIx,
        /// The hedged request's destination.
        to: LocationIx,
    },
    /// A hedged read's duplicate is the first to return a response to the client.
    HedgeWon {
        /// The read that was hedged.
        trace_id: TraceId,
        copy: TraceId,
    },
    /// An operation fails over because its entry location is down.
    Redirected {
        /// The redirected operation.
        trace_id: TraceId,
        /// The location that is down.
        from: LocationIx,
        /// The location that serves the operation instead.
        to: LocationIx,
        /// The fault's index in the case.
        fault: u16,
        /// When the fault started.
        since: Time,
    },
    /// An operation reaches the location that serves it.
    Entered {
        /// The operation.
        trace_id: TraceId,
        /// The client's location, or the failover location after a redirect.
        at: LocationIx,
    },
    /// A location responds to an operation.
    Served {
        /// The operation.
        trace_id: TraceId,
        /// The responding location.
        at: LocationIx,
    },
    /// A request joins an in-flight fetch (request coalescing).
    Joined {
        /// The waiting request.
        trace_id: TraceId,
        /// The request that caused the fetch.
        fetch: TraceId,
        /// The fetching cache's tier.
        tier: Tier,
    },
    /// A cache receives a value and stores it if the caching rules allow.
    Filled {
        /// The request that caused the fetch, or `None` for a write-through fill.
        trace_id: Option<TraceId>,
        /// The cache's tier.
        tier: Tier,
        /// The cache's location.
        at: LocationIx,
        /// The zero-based sub-cache index within the tier and location.
        sub_cache: u16,
        /// The received version and the time it was read from a replica.
        response: ReadResponse,
        /// When the entry expires, or `None` if the cache didn't store the value.
        expires: Option<Time>,
    },
    /// A cache serves an expired entry because its fetch failed (`stale_if_error`).
    StaleIfError {
        /// The request that caused the fetch.
        trace_id: TraceId,
        /// The cache's tier.
        tier: Tier,
    },
    /// A purge removes the key from the caches at a location.
    Purged {
        /// The purged tier.
        tier: Tier,
        /// The purged location.
        at: LocationIx,
    },
    /// An outage empties all caches at a location.
    Emptied {
        /// The location that has gone down.
        at: LocationIx,
    },
    /// A cache evicts the key to make room for another entry.
    Evicted {
        /// The cache's tier.
        tier: Tier,
        /// The cache's location.
        at: LocationIx,
        /// The zero-based sub-cache index within the tier and location.
        sub_cache: u16,
    },
    /// A message is sent.
    Sent {
        /// The request that caused the message.
        trace_id: TraceId,
        /// The sender's location.
        from: LocationIx,
        /// The receiver's location.
        to: LocationIx,
        /// The arrival time, or `None` if the message will be lost.
        arrives: Option<Time>,
        /// The message contents.
        payload: Payload,
    },
    /// A fault drops a message.
    Lost {
        /// The request that caused the message.
        trace_id: TraceId,
        /// The sender's location.
        from: LocationIx,
        /// The receiver's location.
        to: LocationIx,
    },
    /// A coordinator assigns a version to a write.
    Issued {
        /// The write's trace ID.
        trace_id: TraceId,
        /// The coordinator's location.
        at: LocationIx,
        /// The assigned version.
        version: Version,
    },
    /// A write commits.
    Committed {
        /// The committed version.
        version: Version,
    },
    /// A coordinator responds to the requester.
    Replied {
        trace_id: TraceId,
        /// The coordinator's location.
        at: LocationIx,
        /// The version that was read or written.
        response: ReadResponse,
    },
    /// A follower appends a version to its log, but won't apply it until the replay lag has passed.
    Received {
        /// The follower.
        replica: ReplicaIx,
        version: Version,
    },
    /// A replica applies an incoming version, unless it already has that version or a newer one.
    Applied {
        /// The receiving replica.
        replica: ReplicaIx,
        /// The version that the replica stores afterward.
        stored_version: Version,
    },
    /// A replica rolls back to an older version.
    RolledBack {
        replica: ReplicaIx,
        /// The replica's version after the rollback.
        stored_version: Version,
        /// Why the newer version was lost.
        loss: LossCause,
    },
    /// A backup is promoted to primary. The old primary may keep serving until it learns of the
    /// promotion.
    Promoted {
        /// The new primary.
        replica: ReplicaIx,
        /// The primary being replaced.
        old_primary: ReplicaIx,
    },
    /// A replica changes state.
    Changed {
        replica: ReplicaIx,
        /// The state transition.
        change: ReplicaChange,
    },
}

/// The contents of a traced message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Payload {
    /// A request from an edge cache to the upper tier.
    ToUpper,
    /// A response from the upper tier.
    FromUpper(Version),
    /// A request to a coordinator.
    ToCoordinator,
    /// A response from a coordinator.
    FromCoordinator(Version),
    /// A protocol message between participants in a replica op.
    Member(Message),
    /// A request to purge the key from this cache tier.
    Purge(Tier),
}

/// A replica state transition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaChange {
    /// The replica goes down.
    Down,
    /// The replica comes back up.
    Up,
    /// The replica finishes catching up on missed writes.
    CaughtUp,
    /// The replica wins a leader election.
    Elected,
}
