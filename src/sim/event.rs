//! The events of a trial, and the ids that they carry. An id is an index into a slab or list.

use std::num::NonZeroU32;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, ReplicaIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::CacheGroup;
use edgelag_model::replication::{Message, Participant};

/// The index of an operation in its slab.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct OpId(pub(crate) u32);

/// Ends a linked list of operations or fetches that wait.
pub(crate) const NO_WAITER: u32 = u32::MAX;

/// The index of a client in a closed loop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ClosedLoopId(pub(crate) u32);

/// The index of a request record in its slab, plus 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RequestId(NonZeroU32);

impl From<usize> for RequestId {
    fn from(index: usize) -> RequestId {
        RequestId(NonZeroU32::MIN.saturating_add(index as u32))
    }
}

impl From<RequestId> for usize {
    fn from(id: RequestId) -> usize {
        id.0.get() as usize - 1
    }
}

/// An attempt with a timeout or hedged reads. Its request may be over, and the id be reused;
/// `number` identifies the attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TimerId {
    pub(crate) request: RequestId,
    pub(crate) number: u32,
}

/// The index of a flow in progress in its slab.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FlowId(pub(crate) u32);

/// The index of a fetch in its slab, plus 1, so that an `Option` of it takes no more room in a cache
/// entry.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct FetchId(pub(crate) NonZeroU32);

impl From<usize> for FetchId {
    fn from(index: usize) -> FetchId {
        FetchId(NonZeroU32::MIN.saturating_add(index as u32))
    }
}

impl From<FetchId> for usize {
    fn from(id: FetchId) -> usize {
        id.0.get() as usize - 1
    }
}

/// One cache of a namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CacheId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) tier: Tier,
    /// The location of a local or edge cache, or any location that an upper cache serves.
    pub(crate) location: LocationIx,
    pub(crate) sub_cache: u16,
}

/// The index of an exchange in its slab.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ExchangeId(pub(crate) u32);

/// The index of a change on its way to another namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ChangeId(pub(crate) u32);

/// The index of a purge that waits to be sent, in the slab of its namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WaitingPurgeId(pub(crate) u32);

macro_rules! slab_indices {
    ($($Id:ident),*) => {$(
        impl From<usize> for $Id {
            fn from(index: usize) -> $Id {
                $Id(index as u32)
            }
        }

        impl From<$Id> for usize {
            fn from(id: $Id) -> usize {
                id.0 as usize
            }
        }
    )*};
}
slab_indices!(OpId, FlowId, ExchangeId, ChangeId, WaitingPurgeId);

/// The operation, fetch or change that receives the result of an exchange with the replicas.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Requester {
    Operation(OpId),
    Fetch(FetchId),
    /// Changes only write.
    Change(ChangeId),
}

/// A read that a source of hot reads has drawn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HotReadId {
    /// The index of the source.
    pub(crate) source: u32,
    /// The number of the draw.
    pub(crate) draw: u32,
}

/// The index of a job in service at a location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct JobId(pub(crate) u32);

/// The index of a write-through in the log of its namespace, if writes are simulated before reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WriteThroughId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) write_through: u32,
}

/// The index of a probed write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProbedWriteId(pub(crate) u32);

/// The index of a followed write in the slab of its namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FollowedWriteId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) write: u32,
}

/// A purge message that arrives at caches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Purge {
    pub(crate) namespace: NamespaceIx,
    pub(crate) caches: CacheGroup,
    /// The written key.
    pub(crate) key: KeyId,
}

/// A change in the state of a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MembershipChange {
    /// A replica goes down.
    Down(ReplicaIx),
    /// Other nodes learn whether a replica is down.
    Detected(ReplicaIx),
    /// A replica returns.
    Up(ReplicaIx),
    /// A replica's request for missed writes reaches the leader, or another replica if there is no
    /// leader.
    RequestsMissed(ReplicaIx),
    /// A replica receives its missed writes.
    CaughtUp(ReplicaIx),
    /// A replica receives the votes of a majority in the election with this number.
    Elected { candidate: ReplicaIx, election: u16 },
    /// A replica that lost its disk searches for a source to copy. `loss` counts its lost disks.
    CopiesData { replica: ReplicaIx, loss: u16 },
    /// A replica that lost its disk has copied the data of others. `loss` counts its lost disks.
    DataCopied { replica: ReplicaIx, loss: u16 },
}

/// A point in the course of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FaultPhase {
    Begins,
    Detected,
    Ends,
}

/// An event of observers. It is handled after all other events of the same instant.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ObserverEvent {
    /// Probes read a committed write. `delay` is an index into the delays after a commit.
    ProbeDue { write: ProbedWriteId, delay: u16 },
    /// A followed write commits, if writes were simulated before reads.
    Follow(FollowedWriteId),
    /// Checks whether a location would serve a followed write. `reader` is an index into the
    /// observed locations.
    CheckVisibility { write: FollowedWriteId, reader: u16 },
    /// Checks whether a location would serve the versions that flows have missed there, by the
    /// index of their watch.
    CheckMissed(u32),
    /// Starts the hypothetical reads of a [`Question`](crate::Question).
    AskQuestion,
    /// The next step of an observer's read, by its index in the list of planned steps.
    ReadStep(u32),
}

/// An event of the simulation.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Event {
    /// A client's request reaches the location that serves it.
    OperationAtLocation(OpId),
    /// An answer reaches the client.
    AnswerAtClient(OpId),
    /// The think time of a client in a closed loop ends.
    ThinkTimeOver(ClosedLoopId),
    /// A client retries a failed operation.
    Retry(OpId),
    /// A client has thought and sends the put of an update.
    PutDue(OpId),
    /// The timer of a cache refreshes a key.
    PollDue(CacheId, KeyId),
    /// A cache's fetch reaches the upper tier.
    FetchAtUpperTier(FetchId),
    /// A cache sends a fetch that has waited for the previous one of its key.
    FetchBegins(FetchId),
    /// The upper tier's answer reaches the cache that has asked.
    FetchAnswered(FetchId),
    /// A request to the replicas times out.
    RequestTimeout(ExchangeId),
    /// Replicas fail, recover, or change their leader.
    Membership(NamespaceIx, MembershipChange),
    /// A fault begins, is detected, or ends. `occurrence` is an index into `Faults::occurrences`.
    Fault { occurrence: u32, phase: FaultPhase },
    /// Connections transmit again after a link failure. `fault` is an index into `Case::faults`.
    ConnectionsResume { fault: u16 },
    /// A request reaches its coordinator.
    RequestAtCoordinator(ExchangeId),
    /// The coordinator's answer reaches the requester.
    ReplyAtRequester(ExchangeId),
    /// A message reaches the coordinator or a replica.
    MessageAtMember(ExchangeId, Participant, Message),
    /// The replay lag of a write ends at a follower.
    ReplayDue(NamespaceIx, ReplicaIx),
    /// The requester receives the answer to a read that was computed when it began.
    ReadAnswered(Requester),
    /// An acknowledged write stores its value in an edge cache, if writes were simulated before
    /// reads.
    WriteThrough(WriteThroughId),
    /// A change from another namespace is sent to the replicas.
    ChangeDue(ChangeId),
    /// A purge is sent, after it has waited for its batch or as a repetition.
    PurgeDue(NamespaceIx, WaitingPurgeId),
    /// A purge message reaches caches.
    PurgeAtCaches(Purge),
    /// A flow takes its next step, or repeats one.
    StepDue(FlowId),
    /// A client begins a read of a hot key of a sample.
    HotRead(HotReadId),
    /// The entry of a key in a cache of the first tier has changed in this instant.
    EntryChanged(CacheId, KeyId),
    /// A client begins the last write of a key in a gap of a sample, by its index.
    LastWrite(u32),
    /// An event of observers, without effect on anything else.
    Observer(ObserverEvent),
    /// The timeout of a client expires.
    ClientTimeout(TimerId),
    /// A client without an answer sends a hedged read.
    HedgeTimer(TimerId),
    /// A server at a location finishes a job.
    ServiceDone(LocationIx, JobId),
}

// The queue of pending events moves them around all the time.
const _: () = assert!(size_of::<Event>() == 24);

impl Event {
    /// Whether the event is counted when it is handled. Other events carry no message, or were
    /// counted before.
    pub(crate) fn is_counted(&self) -> bool {
        match self {
            Event::OperationAtLocation(_)
            | Event::AnswerAtClient(_)
            | Event::Retry(_)
            | Event::FetchAtUpperTier(_)
            | Event::FetchAnswered(_)
            | Event::RequestAtCoordinator(_)
            | Event::ReplyAtRequester(_)
            | Event::MessageAtMember(..)
            | Event::RequestTimeout(_)
            | Event::Membership(..)
            | Event::Fault { .. }
            | Event::ClientTimeout(_)
            | Event::HedgeTimer(_)
            | Event::ServiceDone(..)
            | Event::ReadAnswered(_) => true,
            // Among these are the events of observers, which count their own messages.
            Event::FetchBegins(_)
            | Event::PollDue(..)
            | Event::ConnectionsResume { .. }
            | Event::ThinkTimeOver(_)
            | Event::PutDue(_)
            | Event::WriteThrough(_)
            | Event::PurgeDue(..)
            | Event::PurgeAtCaches(_)
            | Event::ChangeDue(_)
            | Event::ReplayDue(..)
            | Event::StepDue(_)
            | Event::HotRead(_)
            | Event::EntryChanged(..)
            | Event::LastWrite(_)
            | Event::Observer(_) => false,
        }
    }
}
