//! Per-request state for replica ops.

use edgelag_base::{LocationIx, RngStream, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{ReplicaOp, ReplicaOpKind, Route, StrongRead};

use crate::event::hold::Holds;
use crate::event::priority;
use crate::event::{GroupId, OpId, Requester};
use crate::event_queue::Priority;
use crate::group::terms::Term;
use crate::request::message::MessageTag;
use crate::request::record::WriteTags;
use crate::request::{NewValue, Request};
use crate::session::tokens::TokenRequirement;

/// An in-flight read or write running through the replication policy.
#[derive(Debug)]
pub(crate) struct RunningReplicaOp {
    /// Protocol state owned by the replication policy.
    pub(super) replica_op: ReplicaOp,
    pub(super) group: GroupId,
    /// The requester's location.
    pub(super) from: LocationIx,
    /// The recipient of the result. The requester's ID is invalid once `has_result` is set.
    pub(super) requester: Requester,
    /// The request's sequence number, used to break ties between simultaneous responses.
    pub(super) rank: u32,
    pub(super) rng_stream: RngStream,
    /// See [`Request::thinning`].
    pub(super) thinning: u32,
    pub(super) is_probe: bool,
    pub(super) holds: Holds,
    /// Whether a coordinator has accepted the request. An accepted request skips the admission
    /// checks if it is forwarded.
    pub(super) is_accepted: bool,
    /// The coordinator's response, once sent.
    pub(super) response: Option<ReadResponse>,
    /// Whether the requester has received a response or a failure, such as a timeout.
    pub(super) has_result: bool,

    /// The coordinator's term when it started the write. Not set for reads.
    pub(super) term: Term,
    /// The value for a client write. `None` for reads, and for changes from another namespace,
    /// which already have a version.
    pub(super) value: Option<NewValue>,
    pub(super) tags: Option<Box<WriteTags>>,

    /// The location this read's metrics are attributed to, or `None` for writes and unmeasured
    /// reads.
    pub(super) measured_at: Option<LocationIx>,
    /// Set if the client requested stronger read consistency than the policy's default.
    pub(super) strong: Option<StrongRead>,
    /// When the request first blocked on a lagging replica.
    pub(super) waiting_since: Option<Time>,
    /// The client operation whose session token this request carries. Cleared once that operation
    /// stops waiting.
    pub(super) token_holder: Option<OpId>,
    pub(super) token_requirement: Option<TokenRequirement>,
}

impl RunningReplicaOp {
    /// Creates the state for a request that hasn't reached its coordinator yet.
    #[inline]
    pub(super) fn new(
        group: GroupId,
        requester: Requester,
        request: Request,
        route: Route,
        rank: u32,
    ) -> RunningReplicaOp {
        RunningReplicaOp {
            replica_op: route.replica_op(),
            group,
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

    /// Reconstructs the original request.
    #[inline]
    pub(super) fn request(&self) -> Request {
        Request {
            namespace: self.group.namespace,
            from: self.from,
            key: self.replica_op.key,
            rng_stream: self.rng_stream,
            thinning: self.thinning,
            is_probe: self.is_probe,
        }
    }

    /// Returns the tag that ties this op's messages to their key and request in traces.
    pub(super) fn message_tag(&self) -> MessageTag {
        MessageTag {
            namespace: self.group.namespace,
            key: self.replica_op.key,
            rng_stream: self.rng_stream,
            is_probe: self.is_probe,
        }
    }

    /// Returns the scheduling priority for this op's events.
    #[inline]
    pub(super) fn priority(&self) -> Priority {
        match self.replica_op.kind {
            ReplicaOpKind::Read => priority::unless_probe(priority::READ_RESPONSE, self.is_probe),
            ReplicaOpKind::Write => priority::WRITE,
        }
    }

    /// Returns whether this write is a delete.
    pub(super) fn is_delete(&self) -> bool {
        self.value
            .map_or(self.replica_op.version.is_absent(), |value| value.is_delete)
    }

    /// Returns the version that a read-modify-write was based on.
    pub(super) fn base(&self) -> Option<Version> {
        self.value?.base
    }
}
