//! The routes of requests, given what the locations know about the replicas at the moment.

use edgelag_base::{Time, Version};
use edgelag_model::replication::{Placement, ReplicaOp, ReplicaOpKind, Requester, Route};

use crate::group::ReplicaGroup;
use crate::requests::Request;
use crate::trial::streams::StreamLabel;

impl ReplicaGroup<'_> {
    /// Where a request goes if it is sent now. This is the only place that tells the policy who
    /// asks, so events, the direct execution and probes agree.
    #[inline]
    pub(crate) fn route(&self, kind: ReplicaOpKind, request: Request) -> Route<'_> {
        let requester =
            Requester::new(request.from, StreamLabel::Policy.stream(request.rng_stream));
        self.spec
            .policy
            .route(kind, request.key, requester, self.client_placement())
    }

    /// Where the request of an exchange goes if its sender sends it again now.
    pub(crate) fn retry_route(&self, replica_op: &ReplicaOp) -> Route<'_> {
        self.spec
            .policy
            .current_route(replica_op, self.client_placement())
            .for_retry()
    }

    /// What clients and caches believe about the replicas. The replicas may know of a newer leader.
    #[inline]
    pub(crate) fn client_placement(&self) -> &Placement {
        self.outdated_placement
            .as_deref()
            .unwrap_or(&self.placement)
    }

    /// The route that an exchange has taken.
    #[inline]
    pub(crate) fn route_for(&self, replica_op: &ReplicaOp) -> Route<'_> {
        self.spec.policy.current_route(replica_op, &self.placement)
    }

    /// The new route of an exchange whose coordinator is no longer responsible; `None` if it still
    /// is.
    #[inline]
    pub(crate) fn forwarded_route(&self, replica_op: &ReplicaOp) -> Option<Route<'_>> {
        // Only faults change who is responsible.
        if !self.spec.has_faults {
            return None;
        }
        self.route_for(replica_op).forwarded()
    }

    /// The version that the replicas on the route of a read would return now, if the nearest ones
    /// answered first.
    pub(crate) fn version_on_route(&self, request: Request, now: Time) -> Version {
        let route = self.route(ReplicaOpKind::Read, request);
        let quorum = route.for_each_queried(|_| {});

        route
            .queried_by_preference()
            .into_iter()
            .take(usize::from(quorum))
            .map(|replica| self.replicas.read(replica, request.key, now))
            .reduce(|a, b| if self.replicas.covers(a, b) { a } else { b })
            .expect("a read asks at least one replica")
    }
}
