//! Effects: how one subsystem hands something to another.
//!
//! A subsystem changes only its own state. For everything else it emits an effect, which the world
//! routes at the same simulated instant, once the subsystem has returned.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{AppliedVersion, LogPosition, StrongRead};

use crate::event::{CacheId, FetchId, FlowId, OpId, Requester, Waiter};
use crate::oracle::ResponseSource;
use crate::request_record::{HistoryIx, WriteTags};
use crate::requests::{CommittedWrite, Probe, Request, StartedWrite};

/// Something for the world to route.
#[derive(Debug)]
pub(crate) enum Effect {
    // Requests, on their way to the replicas.
    ReadCache(OpId),
    ReadReplicas(ReplicaRead),
    Write(OpId),
    Probe(Probe),

    // Responses, on their way back.
    FromReplicas(Requester, ReadResponse),
    /// A replica attaches its position in the log to its response, for a session token.
    AttachPosition(OpId, LogPosition),
    /// A location has the result of an operation.
    Respond(OpId, ReadResponse, ResponseSource),
    /// A probe has returned a version, or has failed.
    Probed(Probe, Option<Version>),

    // Work that a subsystem resumes after the consequences of its earlier effects.
    /// A cache serves a hit, after sending the refresh that it triggered.
    ServeHit(CacheId, Waiter, ReadResponse, ResponseSource),
    /// A cache passes the result of its fetch on to a fetch of the cache in front.
    Relay(CacheId, FetchId, ReadResponse),
    /// A flow requests the next key of its current step.
    RequestKey(FlowId, u16),

    // News for whoever keeps track.
    /// An entry has to make room for another, possibly of another namespace.
    Evicted(CacheId, KeyId),
    /// A cache may decide differently about a key from now on.
    EntryChanged(CacheId, KeyId),
    FetchDelivered(FetchDelivery),
    /// A coordinator has given a write its version.
    Issued(NamespaceIx, StartedWrite, Option<Box<WriteTags>>),
    Applied(NamespaceIx, AppliedVersion),
    Committed(Commit),
}

/// A read that no cache has served.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplicaRead {
    pub(crate) requester: Requester,
    pub(crate) request: Request,
    /// The location that counts it, or `None` if it is not measured.
    pub(crate) measured_at: Option<LocationIx>,
    /// The client read whose session token applies, if it has one.
    pub(crate) on_behalf_of: Option<OpId>,
    /// Where it goes instead of to the replicas that the policy would choose.
    pub(crate) strong: Option<StrongRead>,
}

/// The version that a fetch has delivered to the requests that waited for it. Until then, nobody knew
/// whether they would be stale.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FetchDelivery {
    pub(crate) cache: CacheId,
    pub(crate) key: KeyId,
    pub(crate) version: Version,
    /// The last time at which a request could reach the cache and get this version.
    pub(crate) until: Time,
}

/// A write that has just committed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Commit {
    pub(crate) namespace: NamespaceIx,
    pub(crate) write: CommittedWrite,
    pub(crate) version: Version,
    /// The location that sent the write to its coordinator.
    pub(crate) from: LocationIx,
    pub(crate) history: Option<HistoryIx>,
}

/// The effects that have not been routed yet.
///
/// They come out in the order of nested function calls: an effect and all its consequences precede
/// the effect that was emitted after it.
#[derive(Default)]
pub(crate) struct Effects {
    /// The next effect is on top, except that those from `ordered` on are still in emission order.
    stack: Vec<Effect>,
    ordered_len: usize,
}

impl Effects {
    #[inline(always)]
    pub(crate) fn emit(&mut self, effect: Effect) {
        self.stack.push(effect);
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.stack.is_empty()
    }

    #[inline]
    pub(crate) fn pop(&mut self) -> Option<Effect> {
        if self.stack.len() > self.ordered_len + 1 {
            self.stack[self.ordered_len..].reverse();
        }
        let effect = self.stack.pop()?;
        self.ordered_len = self.stack.len();
        Some(effect)
    }
}
