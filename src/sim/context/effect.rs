//! Lets subsystems communicate without mutating each other's state.
//!
//! A subsystem that needs something from another emits an effect, which acts as a deferred call.
//! Once the subsystem returns, the world dispatches the effect at the same simulated instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{AppliedVersion, LogPosition, StrongRead};

use crate::event::{CacheId, FetchId, FlowId, OpId, Requester, Waiter};
use crate::oracle::ResponseSource;
use crate::request::record::{HistoryIx, WriteTags};
use crate::request::{CommittedWrite, Probe, Request, StartedWrite};

/// A message between subsystems, dispatched by the world.
#[derive(Debug)]
pub(crate) enum Effect {
    // Requests heading toward the replicas.
    ReadCache(OpId),
    ReadReplicas(ReplicaRead),
    Write(OpId),
    Probe(Probe),

    // Responses heading back to the requester.
    FromReplicas(Requester, ReadResponse),
    /// A replica piggybacks its log position on a response, for use in a session token.
    AttachPosition(OpId, LogPosition),
    /// An operation's result is ready at the serving location.
    Respond(OpId, ReadResponse, ResponseSource),
    /// A probe finished with the given version, or `None` if it failed.
    Probed(Probe, Option<Version>),

    // Continuations, which run after the subsystem's earlier effects are fully processed.
    /// A cache serves a hit after sending the refresh that the hit triggered.
    ServeHit(CacheId, Waiter, ReadResponse, ResponseSource),
    /// A cache relays its fetch result to a waiting fetch from a tier closer to the client.
    Relay(CacheId, FetchId, ReadResponse),
    /// A flow requests the next key in its current step.
    RequestKey(FlowId, u16),

    // Notifications.
    /// An entry was evicted to make room for another, possibly from a different namespace.
    Evicted(CacheId, KeyId),
    /// A cache entry changed in a way that may affect future lookups.
    EntryChanged(CacheId, KeyId),
    FetchDelivered(FetchDelivery),
    /// A coordinator assigned a version to a write.
    Issued(NamespaceIx, StartedWrite, Option<Box<WriteTags>>),
    Applied(NamespaceIx, AppliedVersion),
    Committed(Commit),
}

/// A read that missed or bypassed the caches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplicaRead {
    pub(crate) requester: Requester,
    pub(crate) request: Request,
    /// The location whose metrics include this read, or `None` if the read isn't measured.
    pub(crate) measured_at: Option<LocationIx>,
    /// The client read that supplies the session token, if any.
    pub(crate) on_behalf_of: Option<OpId>,
    /// The target of a strong read, which overrides the policy's replica selection.
    pub(crate) strong: Option<StrongRead>,
}

/// The version that a cache fetch delivered to the reads waiting on it. Those reads can't be
/// classified as fresh or stale until the fetch completes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FetchDelivery {
    pub(crate) cache: CacheId,
    pub(crate) key: KeyId,
    pub(crate) version: Version,
    /// The latest time a request could have reached the cache and still received this version.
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

/// Effects awaiting dispatch.
///
/// Effects pop in depth-first order, like nested function calls. If a subsystem emits A and B, and
/// handling A emits C, the order is A, C, B.
#[derive(Default)]
pub(crate) struct Effects {
    /// `stack[..ordered_len]` is in pop order. Newer effects stay in emission order until the next
    /// `pop` reverses them.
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
