//! The state of one exchange with the replicas.

use edgelag_base::{LocationIx, NamespaceIx, RngStream, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{ReplicaOp, ReplicaOpKind, Route, StrongRead};

use crate::event::{OpId, Requester};
use crate::event_queue::Priority;
use crate::group::terms::Term;
use crate::hold::Holds;
use crate::message::MessageTag;
use crate::priority;
use crate::request_record::WriteTags;
use crate::requests::{NewValue, Request};
use crate::session::tokens::TokenRequirement;

/// An exchange in progress.
#[derive(Debug)]
pub(crate) struct RunningReplicaOp {
    /// The state that the replication policy keeps.
    pub(super) replica_op: ReplicaOp,
    pub(super) namespace: NamespaceIx,
    /// The location of the requester.
    pub(super) from: LocationIx,
    /// Its ID is no longer valid once the exchange `is_answered`.
    pub(super) requester: Requester,
    /// The number of earlier requests. Responses that arrive at the same instant come in this order.
    pub(super) rank: u32,
    pub(super) rng_stream: RngStream,
    /// See [`Request::thinning`].
    pub(super) thinning: u32,
    pub(super) is_probe: bool,
    pub(super) holds: Holds,
    /// Whether the coordinator has accepted the request. Forwarded requests are not checked again.
    pub(super) is_accepted: bool,
    /// The response, once the coordinator has sent one.
    pub(super) response: Option<ReadResponse>,
    /// Whether the requester has received a response or has timed out.
    pub(super) has_result: bool,

    /// The term in which the coordinator began a write.
    pub(super) term: Term,
    /// What a client writes. A change from another namespace already has its version instead.
    pub(super) value: Option<NewValue>,
    pub(super) tags: Option<Box<WriteTags>>,

    /// The location that counts a read; `None` for writes and unmeasured reads.
    pub(super) measured_at: Option<LocationIx>,
    /// Set if the client asked for a fresher read than the policy gives by default.
    pub(super) strong: Option<StrongRead>,
    /// When it first had to wait for a replica to catch up.
    pub(super) waiting_since: Option<Time>,
    /// The operation whose session token the exchange carries, as long as it waits for the result.
    pub(super) token_holder: Option<OpId>,
    pub(super) token_requirement: Option<TokenRequirement>,
}

impl RunningReplicaOp {
    /// A request before it reaches the coordinator of its route.
    #[inline]
    pub(super) fn new(
        requester: Requester,
        request: Request,
        route: Route,
        rank: u32,
    ) -> RunningReplicaOp {
        RunningReplicaOp {
            replica_op: route.replica_op(),
            namespace: request.namespace,
            from: request.from,
            requester,
            rank,
            rng_stream: request.rng_stream,
            thinning: request.thinning,
            is_probe: request.is_probe,
            holds: Holds::default(),
            is_accepted: false,
            response: None,
            has_result: false,
            term: Term::default(),
            value: None,
            tags: None,
            measured_at: None,
            strong: None,
            waiting_since: None,
            token_holder: None,
            token_requirement: None,
        }
    }

    /// The request that started this exchange.
    #[inline]
    pub(super) fn request(&self) -> Request {
        Request {
            namespace: self.namespace,
            from: self.from,
            key: self.replica_op.key,
            rng_stream: self.rng_stream,
            thinning: self.thinning,
            is_probe: self.is_probe,
        }
    }

    /// The key of the exchange and the request that it belongs to, for traces.
    pub(super) fn message_tag(&self) -> MessageTag {
        MessageTag {
            namespace: self.namespace,
            key: self.replica_op.key,
            rng_stream: self.rng_stream,
            is_probe: self.is_probe,
        }
    }

    /// The priority of its events.
    #[inline]
    pub(super) fn priority(&self) -> Priority {
        match self.replica_op.kind {
            ReplicaOpKind::Read => priority::unless_probe(priority::READ_RESPONSE, self.is_probe),
            ReplicaOpKind::Write => priority::WRITE,
        }
    }

    /// Whether a write deletes its key.
    pub(super) fn is_delete(&self) -> bool {
        self.value
            .map_or(self.replica_op.version.is_absent(), |value| value.is_delete)
    }

    /// The version that an update has read.
    pub(super) fn base(&self) -> Option<Version> {
        self.value?.base
    }
}
