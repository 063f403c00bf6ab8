//! The steps of a trace.

use edgelag_base::{Failure, LocationIx, ReplicaIx, RngStream, Time, Version};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::replication::Message;

use crate::oracle::{LossCause, ReadCheck, ResponseSource};

/// The identity of a request: an operation of a client, or a refresh in the background. All fetches
/// and messages that the request causes have the same identity. It does not change when the trial
/// is run again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TraceId(u64);

impl TraceId {
    pub(crate) const fn new(rng_stream: RngStream) -> TraceId {
        TraceId(rng_stream.bits())
    }
}

/// Something that happened to the traced key.
#[derive(Clone, Copy, Debug)]
pub struct TraceStep {
    /// When it happened.
    pub at: Time,
    /// What happened.
    pub kind: StepKind,
}

/// What happens in a step. A `trace_id` names the request to which the step belongs.
#[derive(Clone, Copy, Debug)]
pub enum StepKind {
    /// A client receives the response to a read, or to the read of an update.
    ReadCompleted {
        /// The read.
        trace_id: TraceId,
        /// The location of the client.
        location: LocationIx,
        /// Which cache of the first tier at that location the read used, from 0.
        sub_cache: u16,
        /// When the read began.
        started_at: Time,
        /// How the read was answered.
        source: ResponseSource,
        /// The version that it returns, and when that was read from a replica.
        response: ReadResponse,
        /// Whether that version was stale.
        check: ReadCheck,
    },
    /// An attempt of an operation fails.
    Failed {
        /// The attempt.
        trace_id: TraceId,
        /// Why it has no response.
        failure: Failure,
    },
    /// A client sends a hedged read: a copy of a read that has no response yet.
    Hedged {
        /// The original read.
        trace_id: TraceId,
        copy: TraceId,
        /// The location of the client.
        from: LocationIx,
        /// The location that the copy is sent to.
        to: LocationIx,
    },
    /// The response to a copy is the first one that reaches the client.
    HedgeWon {
        /// The original read.
        trace_id: TraceId,
        copy: TraceId,
    },
    /// An operation enters at a location that is down, and fails over to another one.
    Redirected {
        /// The operation.
        trace_id: TraceId,
        /// The location that is down.
        from: LocationIx,
        /// The location that serves the operation instead.
        to: LocationIx,
        /// The fault: its index in the list of the case.
        fault: u16,
        /// Start of the fault.
        since: Time,
    },
    /// An operation reaches the location that serves it.
    Entered {
        /// The operation.
        trace_id: TraceId,
        /// The client's location, or the one that it was redirected to.
        at: LocationIx,
    },
    /// A location responds to an operation.
    Served {
        /// The operation.
        trace_id: TraceId,
        /// The location that the response leaves.
        at: LocationIx,
    },
    /// A request waits for a fetch that is already in progress.
    Joined {
        /// The waiting request.
        trace_id: TraceId,
        /// The request that caused the fetch.
        fetch: TraceId,
        /// The tier of the cache that fetches the key.
        tier: Tier,
    },
    /// A cache receives a value, and stores it if its rules allow that.
    Filled {
        /// The request that caused the fetch; `None` if the value comes from a write that passes
        /// the cache.
        trace_id: Option<TraceId>,
        /// The tier of the cache.
        tier: Tier,
        /// The location of the cache.
        at: LocationIx,
        /// Which of the caches of that tier and location it is, from 0.
        sub_cache: u16,
        /// The version that it receives, and when that was read from a replica.
        response: ReadResponse,
        /// When the entry expires; `None` if the value is not stored.
        expires: Option<Time>,
    },
    /// A fetch fails, and the cache responds with its expired entry instead (`stale_if_error`).
    StaleIfError {
        /// The request that caused the fetch.
        trace_id: TraceId,
        /// The tier of the cache.
        tier: Tier,
    },
    /// A purge removes the key from the caches at a location.
    Purged {
        /// The tier of the caches.
        tier: Tier,
        /// The location of the caches.
        at: LocationIx,
    },
    /// An outage empties all caches at a location.
    Emptied {
        /// The location that has gone down.
        at: LocationIx,
    },
    /// A cache evicts the key to make room for another entry.
    Evicted {
        /// The tier of the cache.
        tier: Tier,
        /// The location of the cache.
        at: LocationIx,
        /// Which of the caches of that tier and location it is, from 0.
        sub_cache: u16,
    },
    /// A message is sent.
    Sent {
        /// The request that causes the message.
        trace_id: TraceId,
        /// The location of the sender.
        from: LocationIx,
        /// The location of the receiver.
        to: LocationIx,
        /// When the message will arrive; `None` if it will be lost.
        arrives: Option<Time>,
        /// What it asks for, or carries.
        payload: Payload,
    },
    /// A fault drops a message.
    Lost {
        /// The request that caused the message.
        trace_id: TraceId,
        /// The location of the sender.
        from: LocationIx,
        /// The location of the receiver.
        to: LocationIx,
    },
    /// The coordinator of a write assigns its version.
    Issued {
        /// The write.
        trace_id: TraceId,
        /// The location of the coordinator.
        at: LocationIx,
        /// The version that the write creates.
        version: Version,
    },
    /// A write commits.
    Committed {
        /// The version that the write has created.
        version: Version,
    },
    /// A coordinator responds to the requester.
    Replied {
        trace_id: TraceId,
        /// The location of the coordinator.
        at: LocationIx,
        /// The version that was read or written.
        response: ReadResponse,
    },
    /// A follower with a replay lag has a version in its log, and applies it later.
    Received {
        /// The follower.
        replica: ReplicaIx,
        version: Version,
    },
    /// A replica receives a version. It may already store this version or a newer one.
    Applied {
        /// The receiver.
        replica: ReplicaIx,
        /// The version that the replica stores afterward.
        stored_version: Version,
    },
    /// A replica drops its version, and returns to an older one.
    RolledBack {
        replica: ReplicaIx,
        /// The version that it stores afterward.
        stored_version: Version,
        /// Why it drops the version.
        loss: LossCause,
    },
    /// A backup becomes the primary. The old primary may continue until it learns of this.
    Promoted {
        /// The new primary.
        replica: ReplicaIx,
        /// The old primary.
        old_primary: ReplicaIx,
    },
    /// The state of a replica changes.
    Changed {
        replica: ReplicaIx,
        /// Its new state.
        change: ReplicaChange,
    },
}

/// The content of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Payload {
    /// The request of an edge cache to the upper tier.
    ToUpper,
    /// The response of the upper tier.
    FromUpper(Version),
    /// A request to a coordinator.
    ToCoordinator,
    /// The response of a coordinator.
    FromCoordinator(Version),
    /// A message between participants of an exchange.
    Member(Message),
    /// A purge of the key from the caches of this tier.
    Purge(Tier),
}

/// A change of the state of a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaChange {
    /// The replica goes down.
    Down,
    /// The replica is up again.
    Up,
    /// The replica has received the writes that it had missed.
    CaughtUp,
    /// The replica has been elected leader.
    Elected,
}
