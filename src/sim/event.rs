//! The events of a trial, and the ids that they carry. An id is an index into a slab or list.

use std::num::NonZeroU32;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, ReplicaIx, StationIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::replication::{Message, Participant};

use crate::hold::{Hold, ReplicaOpId};

/// The index of an operation in its slab.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct OpId(pub(crate) u32);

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

impl CacheId {
    /// Where the cache is.
    #[inline]
    pub(crate) fn host(self, namespace: &Namespace) -> LocationIx {
        match (self.tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => upper.location_for(self.location),
            _ => self.location,
        }
    }
}

/// The index of a response on its way to a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ResponseId(u32);

/// The index of a read at the replicas whose result was computed when it began.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ComputedReadId(u32);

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
slab_indices!(
    OpId,
    ProbeId,
    ResponseId,
    ComputedReadId,
    FlowId,
    ReplicaOpId,
    ChangeId,
    WaitingPurgeId
);

/// Who waits for a response from the replicas.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Requester {
    Read(OpId),
    Write(OpId),
    Fetch(FetchId),
    Change(ChangeId),
    Probe(ProbeId),
}

/// Who waits for a response from a cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Waiter {
    Read(OpId),
    /// A fetch of the cache in front.
    Fetch(FetchId),
    Probe(ProbeId),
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

/// The index of a probe in progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProbeId(u32);

/// The index of a probed write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProbedWriteId(pub(crate) u32);

/// The index of a followed write in the slab of its namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TrackedWriteId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) write: u32,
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
    /// A managed service restarts a failed replica on another machine.
    Restarts(ReplicaIx),
    /// The leader checks whether it can hand off to the preferred location.
    FailbackDue,
    /// A replica's request for missed writes reaches the leader, or another replica if there is no
    /// leader.
    RequestsMissed(ReplicaIx),
    /// The lag of further writes that a replica has missed is over.
    BatchDue(ReplicaIx),
    /// A replica receives its missed writes.
    ReceivesMissed(ReplicaIx),
    /// The servers of a replica have stored its missed writes.
    StoredMissed(ReplicaIx),
    /// The locations on both sides of failed links detect that these work again.
    LinksHealed,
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
    Starts,
    Detected,
    Ends,
}

/// An event of observers. It is handled after all other events of the same instant.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ObserverEvent {
    /// Probes read a committed write. `delay` is an index into the delays after a commit.
    ProbeDue { write: ProbedWriteId, delay: u16 },
    /// A followed write commits, if writes were simulated before reads.
    Track(TrackedWriteId),
    /// Checks whether a location would serve a followed write. `reader` is an index into the
    /// observed locations.
    CheckVisibility { write: TrackedWriteId, reader: u16 },
    /// Starts the hypothetical reads of a [`Question`](crate::Question).
    StartWhatIf,
}

/// An event of the clients.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ClientEvent {
    /// A request reaches the location that serves it.
    AtLocation(OpId),
    /// A response reaches its client.
    Response(ResponseId),
    /// The think time of a client in a closed loop ends.
    ThinkTimeOver(ClosedLoopId),
    /// A client retries a failed operation.
    Retry(OpId),
    /// A client has thought, and sends the put of an update.
    PutDue(OpId),
    /// A flow takes its next step, or repeats one.
    StepDue(FlowId),
    /// A client reads a hot key of a sample.
    HotRead(HotReadId),
    /// The entry of a hot key in a first-tier cache has changed in this instant.
    EntryChanged(CacheId, KeyId),
    /// A client begins a write that a sample has drawn in advance, by its index.
    DrawnWrite(u32),
    /// The timeout of an attempt expires.
    Timeout(TimerId),
    /// A client that is still waiting sends a hedged read.
    HedgeTimer(TimerId),
}

/// An event of a namespace's caches.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CacheEvent {
    /// A cache sends a fetch that has waited for the previous one of its key.
    FetchStarts(FetchId),
    /// A fetch reaches the upper tier.
    AtUpperTier(FetchId),
    /// The upper tier's response arrives, or the fetch times out without one.
    FromUpperTier(FetchId),
    /// The refresh timer of a key fires.
    Timer(CacheId, KeyId),
    /// A logged write stores its value, by its index in the log.
    WriteThrough(u32),
    /// A purge is sent, after waiting for its batch or as a repetition.
    PurgeDue(WaitingPurgeId),
    /// The purge for a written key arrives.
    Purge(CacheGroup, KeyId),
}

/// Something that happens at a scheduled time.
#[derive(Debug)]
pub(crate) enum Event {
    Client(ClientEvent),
    Cache(NamespaceIx, CacheEvent),

    Observer(ObserverEvent),
    /// A request reaches its coordinator.
    AtCoordinator(Hold),
    /// A message reaches the coordinator or a replica.
    AtMember(Hold, Participant, Message),
    /// The coordinator's response reaches the requester.
    AtRequester(Hold),
    /// A request to the replicas times out.
    RequestTimeout(Hold),
    /// The result of a computed read reaches its requester.
    ComputedRead(ComputedReadId),
    /// The replay lag of a write ends at a follower.
    ReplayDue(NamespaceIx, ReplicaIx),
    /// Replicas recover or change their leader.
    Membership(NamespaceIx, MembershipChange),
    /// A change from another namespace is sent to the replicas.
    ChangeDue(ChangeId),
    /// A server finishes a job.
    ServiceDone(StationIx, JobId),
    /// A fault begins, is detected, or ends. `occurrence` is an index into `Faults::occurrences`.
    Fault {
        occurrence: u32,
        phase: FaultPhase,
    },
    /// Connections transmit again after a link failure. `fault` is an index into `Case::faults`.
    ConnectionsResume {
        fault: u16,
    },
}

// The event queue moves them around all the time.
const _: () = assert!(size_of::<Option<Event>>() == 24);

impl Event {
    /// Whether the event counts as work of the trial. The others carry no message, or are counted elsewhere.
    #[inline]
    pub(crate) fn is_counted(&self) -> bool {
        match self {
            Event::Client(event) => matches!(
                event,
                ClientEvent::AtLocation(_)
                    | ClientEvent::Response(_)
                    | ClientEvent::Retry(_)
                    | ClientEvent::Timeout(_)
                    | ClientEvent::HedgeTimer(_)
            ),
            Event::Cache(_, event) => matches!(
                event,
                CacheEvent::AtUpperTier(_) | CacheEvent::FromUpperTier(_)
            ),
            Event::AtCoordinator(_)
            | Event::AtMember(..)
            | Event::AtRequester(_)
            | Event::RequestTimeout(_)
            | Event::ComputedRead(_)
            | Event::ServiceDone(..) => true,
            // Every thread repeats the faults, and the count must not depend on threads.
            Event::Fault { .. }
            | Event::Membership(..)
            | Event::Observer(_)
            | Event::ReplayDue(..)
            | Event::ChangeDue(_)
            | Event::ConnectionsResume { .. } => false,
        }
    }
}

impl From<ClientEvent> for Event {
    fn from(event: ClientEvent) -> Event {
        Event::Client(event)
    }
}
