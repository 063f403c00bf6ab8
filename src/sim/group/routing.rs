//! Routes requests based on each location's current, possibly outdated, view of the replicas.

use edgelag_base::{Time, Version};
use edgelag_model::replication::{Placement, ReplicaOp, ReplicaOpKind, Requester, Route};

use crate::group::ReplicaGroup;
use crate::request::Request;
use crate::trial::streams::StreamLabel;

impl ReplicaGroup<'_> {
    /// Returns the route for a request sent now.
    ///
    /// The event loop, partitioned execution, and probes share this method so that they route a
    /// request the same way.
    #[inline]
    pub(crate) fn route(&self, kind: ReplicaOpKind, request: Request) -> Route<'_> {
        let requester =
            Requester::new(request.from, StreamLabel::Policy.stream(request.rng_stream));
        self.spec
            .policy
            .route(kind, request.key, requester, self.client_placement())
    }

    /// Returns the route that `replica_op` would take if its sender retried now.
    pub(crate) fn retry_route(&self, replica_op: &ReplicaOp) -> Route<'_> {
        self.spec
            .policy
            .current_route(replica_op, self.client_placement())
            .for_retry()
    }

    /// Returns the placement as clients and caches see it. The replicas may already know about a
    /// newer leader.
    #[inline]
    pub(crate) fn client_placement(&self) -> &Placement {
        self.outdated_placement
            .as_deref()
            .unwrap_or(&self.placement)
    }

    /// Returns the route that `replica_op` took.
    #[inline]
    pub(crate) fn route_for(&self, replica_op: &ReplicaOp) -> Route<'_> {
        self.spec.policy.current_route(replica_op, &self.placement)
    }

    /// Returns the next hop if the op's coordinator must forward it, or `None` otherwise.
    #[inline]
    pub(crate) fn forwarded_route(&self, replica_op: &ReplicaOp) -> Option<Route<'_>> {
        // Only a fault can make forwarding necessary.
        if !self.spec.has_faults {
            return None;
        }
        self.route_for(replica_op).forwarded()
    }

    /// Returns the version that a read would see at `now`, assuming that the nearest replicas on
    /// its route respond first.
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
