//! Request routing: picks the coordinator and replicas for each read or write.
//!
//! The event loop, partitioned execution, and observers must agree on where a request goes, so they
//! all use the [`Route`] from [`Policy::route`]. Validation and analytic models have no concrete
//! request and use [`Policy::possible_routes`] instead.
//!
//! Routing happens at send time, and the [`ReplicaOp`] stores the result. After that, switching
//! replicas always costs a message: a retry by the requester ([`Route::for_retry`]), a forward by a
//! coordinator that can't serve the request ([`Route::forwarded`]), or a redirect by a replica
//! ([`Route::redirected_to`]).

use edgelag_base::{KeyId, LocationIx, ReplicaIx, RngStream};

use super::candidates::Candidates;
use super::capabilities::ReplicationScope;
use super::placement::Placement;
use super::policy::Policy;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::{Destination, Requester, StrongRead, Target};

/// The routing decision for one request, valid until the placement changes.
#[derive(Clone, Copy, Debug)]
pub struct Route<'a> {
    policy: &'a Policy,
    placement: &'a Placement,
    kind: ReplicaOpKind,
    key: KeyId,
    requester: Requester,
    destination: Destination,
}

/// A route that a location's requests can take, weighted by its fraction of the traffic.
#[derive(Clone, Copy, Debug)]
pub struct PossibleRoute<'a> {
    /// The route, with a placeholder key and RNG stream. Set them with [`Route::for_request`].
    pub route: Route<'a>,
    /// Fraction of requests that take this route, or fraction of keys if routing depends on the
    /// key. A location's fractions sum to 1.
    pub fraction: f64,
}

impl Policy {
    /// Picks the coordinator and serving replica for a new request.
    #[inline]
    pub fn route<'a>(
        &'a self,
        kind: ReplicaOpKind,
        key: KeyId,
        requester: Requester,
        placement: &'a Placement,
    ) -> Route<'a> {
        Route {
            policy: self,
            placement,
            kind,
            key,
            requester,
            destination: self.destination(kind, key, requester, placement),
        }
    }

    /// Reconstructs the route stored in `replica_op` without making a new routing decision.
    #[inline]
    pub fn current_route<'a>(
        &'a self,
        replica_op: &ReplicaOp,
        placement: &'a Placement,
    ) -> Route<'a> {
        Route {
            policy: self,
            placement,
            kind: replica_op.kind,
            key: replica_op.key,
            requester: replica_op.requester(),
            destination: Destination {
                coordinator: replica_op.coordinator,
                replica: replica_op.replica,
            },
        }
    }

    /// Returns every route that reads or writes from `location` can take. The result is never
    /// empty.
    ///
    /// Callers that cache path data, such as network delays, need one entry per route rather than
    /// per location.
    pub fn possible_routes<'a>(
        &'a self,
        kind: ReplicaOpKind,
        location: LocationIx,
        placement: &'a Placement,
    ) -> Vec<PossibleRoute<'a>> {
        let requester = Requester::new(location, RngStream::for_trial(0, 0));
        let template = self.route(kind, KeyId(0), requester, placement);

        match &self.capabilities.copies {
            ReplicationScope::AtHome(homes) => {
                return template.weighted_routes(&homes.key_fractions(placement.count()));
            }
            ReplicationScope::Everywhere
            | ReplicationScope::Except(_)
            | ReplicationScope::Sloppy(_)
            | ReplicationScope::Ring(_) => {}
        }

        let mut routes = Vec::new();
        template.for_each_alternative(|route| routes.push(route));

        let fraction = 1.0 / routes.len() as f64;
        routes
            .into_iter()
            .map(|route| PossibleRoute { route, fraction })
            .collect()
    }
}

impl<'a> Route<'a> {
    /// Returns the location that receives the request and responds to it.
    #[inline]
    pub fn coordinator(&self) -> LocationIx {
        self.destination.coordinator
    }

    /// Returns the serving replica, or `None` if the coordinator sends messages to the replicas
    /// instead.
    #[inline]
    pub fn serving_replica(&self) -> Option<ReplicaIx> {
        self.destination.replica
    }

    /// Calls `visit` on each replica this read queries, and returns the number of responses
    /// required (at least 1).
    ///
    /// Hedged requests are excluded. A sloppy quorum reports home replicas, never their stand-ins.
    #[inline]
    pub fn for_each_queried(&self, mut visit: impl FnMut(ReplicaIx)) -> u16 {
        let read = self.replica_op();
        match &self.policy.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.for_each_queried(&read, self.placement, visit),
            ReadPlan::Local | ReadPlan::Steps(_) => {
                visit(read.serving_replica());
                1
            }
        }
    }

    /// Returns every replica this read could query under any RNG stream, accounting for ties,
    /// hedged requests, and stand-ins.
    ///
    /// Each element is a replica group, such as a region, and a read never spans groups. The key
    /// and destination stay fixed; use [`Route::for_each_alternative`] to cover other destinations.
    pub fn candidates(&self) -> Vec<Candidates> {
        let read = self.replica_op();
        match &self.policy.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.candidates(&read, self.placement),
            ReadPlan::Local | ReadPlan::Steps(_) => {
                vec![Candidates::exactly(vec![read.serving_replica()], 1)]
            }
        }
    }

    /// Calls `visit` on each of the equally likely routes the policy could pick for this request.
    #[inline]
    pub fn for_each_alternative(self, mut visit: impl FnMut(Route<'a>)) {
        let from = self.requester.location;
        self.policy.for_each_destination(
            self.kind,
            self.key,
            from,
            self.placement,
            |destination| {
                visit(self.with_destination(destination));
            },
        );
    }

    /// Returns the replicas this read queries, sorted by coordinator preference.
    pub fn queried_by_preference(&self) -> Vec<ReplicaIx> {
        let mut replicas = Vec::new();
        self.for_each_queried(|replica| replicas.push(replica));

        replicas.sort_by_key(|&replica| self.placement.rank(self.coordinator(), replica));
        replicas
    }

    /// Creates an unstarted replica op on this route. The caller must set `started_at` and, for a
    /// write, `version`.
    #[inline]
    pub fn replica_op(&self) -> ReplicaOp {
        ReplicaOp::new(self.key, self.kind, self.requester, self.destination)
    }

    /// Reuses this route's coordinator and serving replica for another request. A quorum may still
    /// query different replicas for the new key and RNG stream.
    #[inline]
    #[must_use]
    pub fn for_request(mut self, key: KeyId, rng_stream: RngStream) -> Route<'a> {
        self.key = key;
        self.requester.rng_stream = rng_stream;
        self
    }

    /// Returns the route the request would take if the requester resent it now.
    #[must_use]
    pub fn for_retry(self) -> Route<'a> {
        match self.requester.target {
            Target::Leader => self.via_leader(),
            Target::Majority => {
                self.with_destination(self.destination_from(self.requester.location))
            }
            Target::Default | Target::Pinned => {
                let destination = self.destination_from(self.requester.location);
                self.with_destination(destination)
                    .with_target(Target::Default)
            }
        }
    }

    /// Returns the next hop if the coordinator must forward the request, or `None` if it handles
    /// the request itself.
    pub fn forwarded(self) -> Option<Route<'a>> {
        let here = self.coordinator();
        // Writes must go to a leader, even if a partition hides the failover from the requester.
        let is_partitioned_write =
            self.kind == ReplicaOpKind::Write && !self.placement.believed_leaders.is_empty();
        match self.requester.target {
            Target::Majority => {}
            Target::Default if !is_partitioned_write => {}
            Target::Default | Target::Leader => {
                return Some(self.via_leader_for(here)).filter(|route| route.coordinator() != here);
            }
            Target::Pinned => return None,
        }

        if self.is_possible_from(here) {
            return None;
        }
        if !self.is_possible_from(self.requester.location) {
            return Some(self.for_retry());
        }

        // The requester would still pick this replica. If the replica knows it's out of service, it
        // forwards the request to another replica.
        let replica = self.serving_replica()?;
        let alternative = self.with_destination(self.destination_from(here));
        if self.placement.is_known_down(here, replica) {
            Some(alternative.with_target(Target::Pinned))
        } else {
            None
        }
    }

    /// Returns the route a read takes after its requester is redirected to `replica`.
    #[must_use]
    pub fn redirected_to(self, replica: ReplicaIx) -> Route<'a> {
        if self
            .policy
            .leader_for(self.requester.location, self.placement)
            == Some(replica)
        {
            return self.via_leader();
        }

        let destination = match self.serving_replica() {
            Some(_) => Destination::replica(replica, self.placement),
            None => Destination::coordinator(self.placement.at[replica]),
        };
        self.with_destination(destination)
            .with_target(Target::Pinned)
    }

    /// Upgrades a read to a stronger consistency level: a leader read or a majority read.
    #[must_use]
    pub fn upgraded(self, read: StrongRead) -> Route<'a> {
        match read {
            StrongRead::Primary => self.via_leader(),
            StrongRead::Quorum => self.with_target(Target::Majority),
        }
    }

    /// Reroutes a read to the leader known to the requester. Leaderless policies keep the same
    /// route.
    #[must_use]
    pub fn via_leader(self) -> Route<'a> {
        self.via_leader_for(self.requester.location)
    }

    /// Reroutes to the replica that `location` believes is the leader, if any.
    fn via_leader_for(self, location: LocationIx) -> Route<'a> {
        let Some(leader) = self.policy.leader_for(location, self.placement) else {
            return self;
        };

        self.with_destination(Destination::replica(leader, self.placement))
            .with_target(Target::Leader)
    }

    /// Returns whether `replica` can serve a redirected read. A witness, for example, can't.
    pub fn can_redirect_to(self, replica: ReplicaIx) -> bool {
        let location = self.placement.at[replica];
        let redirect = self.with_destination(Destination::replica(replica, self.placement));

        // Also accept the leader, because `random-backup` reads can fall back to the primary even
        // though they don't normally go there.
        redirect.is_possible_from(location)
            || self
                .policy
                .leader_for(self.requester.location, self.placement)
                == Some(replica)
    }

    /// Builds one route per replica, weighted by `fractions`. Skips replicas that get no traffic.
    fn weighted_routes(self, fractions: &[f64]) -> Vec<PossibleRoute<'a>> {
        let mut routes = Vec::new();
        for (replica, &fraction) in self.placement.replicas().zip(fractions) {
            if fraction > 0.0 {
                let route = self.with_destination(Destination::replica(replica, self.placement));
                routes.push(PossibleRoute { route, fraction });
            }
        }
        routes
    }

    /// Picks a destination as if the request came from `location`.
    fn destination_from(&self, location: LocationIx) -> Destination {
        let requester = self.requester.with_location(location);
        self.policy
            .destination(self.kind, self.key, requester, self.placement)
    }

    /// Returns whether the policy could currently route a request from `location` to this
    /// coordinator.
    fn is_possible_from(&self, location: LocationIx) -> bool {
        let mut is_possible = false;
        self.policy.for_each_destination(
            self.kind,
            self.key,
            location,
            self.placement,
            |destination| {
                is_possible |= destination.coordinator == self.coordinator();
            },
        );
        is_possible
    }

    fn with_target(mut self, target: Target) -> Route<'a> {
        self.requester.target = target;
        self
    }

    #[inline]
    fn with_destination(self, destination: Destination) -> Route<'a> {
        Route {
            destination,
            ..self
        }
    }
}

impl ReplicaOp {
    /// Switches this op to `route`, which must belong to the same request.
    #[inline]
    pub fn reroute(&mut self, route: Route) {
        self.coordinator = route.coordinator();
        self.replica = route.serving_replica();
        self.target = route.requester.target;
    }
}
