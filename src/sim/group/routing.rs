//! The routes of requests, given what the locations know about the replicas at the moment.

use edgelag_base::{Time, Version};
use edgelag_model::replication::{Exchange, ExchangeKind, Placement, Requester, Route};

use crate::group::ReplicaGroup;
use crate::requests::Request;
use crate::trial::streams::Purpose;

impl ReplicaGroup<'_> {
    /// Where a request goes if it is sent now. This is the only place that tells the policy who
    /// asks, so events, the direct execution and probes agree.
    #[inline]
    pub(crate) fn route(&self, kind: ExchangeKind, request: Request) -> Route<'_> {
        let requester = Requester::new(request.from, Purpose::Policy.of(request.rng_stream));
        self.spec
            .policy
            .route(kind, request.key, requester, self.placement_of_clients())
    }

    /// Where the request of an exchange goes if its sender sends it again now.
    pub(crate) fn renewed_route(&self, exchange: &Exchange) -> Route<'_> {
        self.spec
            .policy
            .route_of(exchange, self.placement_of_clients())
            .renewed()
    }

    /// What clients and caches believe about the replicas. The replicas may know of a newer leader.
    #[inline]
    pub(crate) fn placement_of_clients(&self) -> &Placement {
        self.outdated_placement
            .as_deref()
            .unwrap_or(&self.placement)
    }

    /// The route that an exchange has taken.
    #[inline]
    pub(crate) fn route_of(&self, exchange: &Exchange) -> Route<'_> {
        self.spec.policy.route_of(exchange, &self.placement)
    }

    /// The new route of an exchange whose coordinator is no longer responsible; `None` if it still
    /// is.
    #[inline]
    pub(crate) fn forwarded_route(&self, exchange: &Exchange) -> Option<Route<'_>> {
        // Only faults change who is responsible.
        if !self.spec.has_faults {
            return None;
        }
        self.route_of(exchange).forwarded()
    }

    /// The version that the replicas on the route of a read would return now, if the nearest ones
    /// answered first.
    pub(crate) fn version_on_route(&self, request: Request, now: Time) -> Version {
        let route = self.route(ExchangeKind::Read, request);
        let awaited = route.for_each_asked(|_| {});

        route
            .asked_by_preference()
            .into_iter()
            .take(usize::from(awaited))
            .map(|replica| self.replicas.read(replica, request.key, now))
            .reduce(|a, b| if self.replicas.covers(a, b) { a } else { b })
            .expect("a read asks at least one replica")
    }
}
