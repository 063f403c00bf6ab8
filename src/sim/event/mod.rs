//! Simulation events and the IDs they carry. Each ID is an index into a slab or vector.

pub(crate) mod hold;
pub(crate) mod id_slab;
pub(crate) mod priority;

use std::num::NonZeroU32;

use edgelag_base::{GroupIx, KeyId, LocationIx, NamespaceIx, ReplicaIx, StationIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::{CacheGroup, Case, Namespace};
use edgelag_model::replication::{Message, Participant};

use crate::event::hold::{Hold, ReplicaOpId};

/// An operation's slab index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct OpId(pub(crate) u32);

/// A closed-loop client's index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ClosedLoopId(pub(crate) u32);

/// A request record's slab index, offset by 1 to make it nonzero.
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

/// Identifies the attempt that a timeout or hedge timer belongs to.
///
/// The request may finish and its ID may be reused before the timer fires, so `number` acts as a
/// generation counter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TimerId {
    pub(crate) request: RequestId,
    pub(crate) number: u32,
}

/// A running flow's slab index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FlowId(pub(crate) u32);

/// A fetch's slab index, offset by 1 so that `Option<FetchId>` takes no extra space in a cache
/// entry (niche optimization).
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

/// Identifies one cache instance within a namespace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CacheId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) tier: Tier,
    /// For a local or edge cache, the cache's own location. For an upper cache, any location it
    /// serves.
    pub(crate) location: LocationIx,
    pub(crate) sub_cache: u16,
}

impl CacheId {
    /// Returns the location that hosts this cache.
    #[inline]
    pub(crate) fn host(self, namespace: &Namespace) -> LocationIx {
        match (self.tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => upper.location_for(self.location),
            _ => self.location,
        }
    }
}

/// The slab index of an in-flight client response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ResponseId(u32);

/// The slab index of a replica read whose result was computed up front.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ComputedReadId(u32);

/// The slab index of a change in flight to a downstream namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ChangeId(pub(crate) u32);

/// A pending purge's index in its namespace's slab.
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

/// The originator of a replica op, which receives the response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Requester {
    Read(OpId),
    Write(OpId),
    Fetch(FetchId),
    Change(ChangeId),
    Probe(ProbeId),
}

/// A request waiting on a cache response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Waiter {
    Read(OpId),
    /// A fetch from the next cache tier downstream.
    Fetch(FetchId),
    Probe(ProbeId),
}

/// Identifies a scheduled hot-key read in a sampled trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HotReadId {
    /// The index of the generator that scheduled the read.
    pub(crate) source: u32,
    /// A generation number for lazy cancellation. Resampling the next read bumps the source's
    /// generation, which invalidates this read.
    pub(crate) draw: u32,
}

/// The index of a job that a server is processing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct JobId(pub(crate) u32);

/// An in-flight probe's slab index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProbeId(u32);

/// The index of a write that probes will read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProbedWriteId(pub(crate) u32);

/// A tracked write's index in its namespace's slab.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TrackedWriteId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) write: u32,
}

/// A step in replica failure, recovery, or leader election.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MembershipChange {
    /// A replica goes down.
    Down(ReplicaIx),
    /// The failure detection delay elapses. If the replica is still down, every location routes
    /// around it.
    Detected(ReplicaIx),
    /// A replica comes back up.
    Up(ReplicaIx),
    /// A managed service restarts a failed replica on another machine.
    Restarts(ReplicaIx),
    /// The leader checks whether it can hand off to the preferred location.
    FailbackDue,
    /// A replica's catch-up request reaches the leader, or a peer if there is no leader.
    RequestsMissed(ReplicaIx),
    /// A lagging replica's next batch of missed writes is due to be sent, now that the replication
    /// lag has elapsed.
    BatchDue(ReplicaIx),
    /// A replica receives the writes it missed.
    ReceivesMissed(ReplicaIx),
    /// A replica's servers finish storing the writes it missed.
    StoredMissed(ReplicaIx),
    /// The locations at both ends of failed links detect that the links have recovered.
    LinksHealed,
    /// `candidate` wins a majority in the given election.
    Elected { candidate: ReplicaIx, election: u16 },
    /// A replica that lost its disk looks for a peer to rebuild from. `loss` counts the replica's
    /// disk losses so far.
    CopiesData { replica: ReplicaIx, loss: u16 },
    /// A replica that lost its disk finishes rebuilding from its peers. `loss` counts the replica's
    /// disk losses so far.
    DataCopied { replica: ReplicaIx, loss: u16 },
}

/// A stage in a fault's lifecycle.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FaultPhase {
    Starts,
    Detected,
    Ends,
}

/// An event for the observers, which run after all other events with the same timestamp.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ObserverEvent {
    /// Probe reads are due for a committed write. `delay` indexes the post-commit probe delays.
    ProbeDue { write: ProbedWriteId, delay: u16 },
    /// A tracked write commits. This event is only used when writes are simulated ahead of reads.
    Track(TrackedWriteId),
    /// An observer checks whether a tracked write is visible at a location. `reader` indexes the
    /// observed locations.
    CheckVisibility { write: TrackedWriteId, reader: u16 },
    /// Starts the hypothetical reads for a `WhatIfQuery`.
    StartWhatIf,
}

/// An event handled by the client subsystem.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ClientEvent {
    /// A request reaches its serving location.
    AtLocation(OpId),
    /// A response reaches its client.
    Response(ResponseId),
    /// A closed-loop client's think time ends.
    ThinkTimeOver(ClosedLoopId),
    /// A client retries a failed operation.
    Retry(OpId),
    /// A read-modify-write update's think time ends, and the client sends the put.
    PutDue(OpId),
    /// A flow starts its next step or repeats a step.
    StepDue(FlowId),
    /// A client reads a hot key in a sampled trial.
    HotRead(HotReadId),
    /// A hot key's first-tier cache entry just changed.
    EntryChanged(CacheId, KeyId),
    /// A client starts the presampled write with this index.
    DrawnWrite(u32),
    /// An attempt times out.
    Timeout(TimerId),
    /// A client that is still waiting sends a hedged read.
    HedgeTimer(TimerId),
}

/// An event handled by a namespace's cache tiers.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CacheEvent {
    /// A cache starts a fetch that was queued behind an earlier fetch for the same key.
    FetchStarts(FetchId),
    /// A fetch reaches the upper tier.
    AtUpperTier(FetchId),
    /// The upper tier's response arrives, or the fetch times out without one.
    FromUpperTier(FetchId),
    /// A key's refresh timer fires.
    Timer(CacheId, KeyId),
    /// A write updates a write-through cache. The payload indexes `logged_writes`.
    WriteThrough(u32),
    /// A batched or repeated purge is due to be sent.
    PurgeDue(WaitingPurgeId),
    /// A purge for a written key reaches a cache group.
    Purge(CacheGroup, KeyId),
}

/// Identifies a replica group among those of all namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct GroupId {
    pub(crate) namespace: NamespaceIx,
    pub(crate) group: GroupIx,
}

impl GroupId {
    /// Returns the group that holds `key`.
    #[inline]
    pub(crate) fn for_key(case: &Case, namespace: NamespaceIx, key: KeyId) -> GroupId {
        let group = case.namespaces[namespace].groups.group_for(key);
        GroupId { namespace, group }
    }

    /// Lists a namespace's groups in order.
    pub(crate) fn all(
        case: &Case,
        namespace: NamespaceIx,
    ) -> impl Iterator<Item = GroupId> + use<> {
        let groups = case.namespaces[namespace].groups.indices();
        groups.map(move |group| GroupId { namespace, group })
    }
}

/// A scheduled simulation event.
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
    /// A precomputed read result reaches its requester.
    ComputedRead(ComputedReadId),
    /// A write in a follower's replay queue is due to be applied.
    ReplayDue(GroupId, ReplicaIx),
    /// A replica group's availability or leadership changes.
    Membership(GroupId, MembershipChange),
    /// A change stream sends a change to the downstream namespace's replicas.
    ChangeDue(ChangeId),
    /// A server finishes a job.
    ServiceDone(StationIx, JobId),
    /// A fault starts, is detected, or ends. `occurrence` indexes `Faults::occurrences`.
    Fault {
        occurrence: u32,
        phase: FaultPhase,
    },
    /// Connections resume after a link failure. `fault` indexes `Case::faults`.
    ConnectionsResume {
        fault: u16,
    },
}

// Keep events small, since the event queue moves them constantly.
const _: () = assert!(size_of::<Option<Event>>() == 24);

impl Event {
    /// Returns `true` if this event is included in the trial's event count, which measures
    /// simulation work. Excluded events either carry no message or are counted elsewhere.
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
            // Every thread simulates the same faults, so counting them would make the total depend
            // on the thread count.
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
