//! Where a request goes: to which coordinator, and to which replicas.
//!
//! [`Policy::route`] is the only place that decides this. Events, the direct execution and the
//! observers all follow its [`Route`]. Checks and formulas, which have no request at hand, use
//! [`Policy::possible_routes`].
//!
//! A request is routed when it is sent, and its [`ReplicaOp`] carries the choice. It reaches another
//! replica only by a message: it is sent anew ([`Route::for_retry`]), a coordinator that cannot serve
//! it passes it on ([`Route::forwarded`]), or a replica sends it back ([`Route::redirected_to`]).

use edgelag_base::{KeyId, LocationIx, ReplicaIx, RngStream};

use super::candidates::Candidates;
use super::capabilities::ReplicationScope;
use super::placement::Placement;
use super::policy::Policy;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::{Destination, Requester, StrongRead, Target};

/// Where one request goes, as long as the placement stays the same.
#[derive(Clone, Copy, Debug)]
pub struct Route<'a> {
    policy: &'a Policy,
    placement: &'a Placement,
    kind: ReplicaOpKind,
    key: KeyId,
    requester: Requester,
    destination: Destination,
}

/// One of the routes that the requests of a location take.
#[derive(Clone, Copy, Debug)]
pub struct PossibleRoute<'a> {
    /// Its key and its random stream are arbitrary; [`Route::for_request`] sets them.
    pub route: Route<'a>,
    /// The share of the requests that take it. The shares of a location add up to 1. If the route
    /// depends on the key, this is the share of the keys.
    pub fraction: f64,
}

impl Policy {
    /// Decides where a request goes.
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

    /// The route that an exchange has taken. Nothing is chosen again.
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

    /// All routes of the reads or writes from a location; at least one. Whoever keeps something
    /// about the way from a location, such as its delays, must keep it for each of these routes.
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
    /// The location that receives the request and sends the response.
    #[inline]
    pub fn coordinator(&self) -> LocationIx {
        self.destination.coordinator
    }

    /// The replica that serves the request; `None` if the coordinator asks replicas by messages.
    #[inline]
    pub fn serving_replica(&self) -> Option<ReplicaIx> {
        self.destination.replica
    }

    /// Calls `ask` for each replica whose version a read asks for, not counting hedged requests.
    /// In a sloppy quorum, these are the home replicas rather than their stand-ins. Returns the
    /// number of responses that the read waits for, 1 or more.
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

    /// The replicas that a read with this destination and key could ask under any random stream,
    /// including ties, hedged requests and stand-ins. Each read stays within one element, such as a
    /// region. [`Route::for_each_alternative`] lists the other destinations.
    pub fn candidates(&self) -> Vec<Candidates> {
        let read = self.replica_op();
        match &self.policy.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.candidates(&read, self.placement),
            ReadPlan::Local | ReadPlan::Steps(_) => {
                vec![Candidates::exactly(vec![read.serving_replica()], 1)]
            }
        }
    }

    /// Visits each route that the policy could have drawn for this request. All are equally likely.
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

    /// The replicas that a read asks, in the coordinator's order of preference.
    pub fn queried_by_preference(&self) -> Vec<ReplicaIx> {
        let mut replicas = Vec::new();
        self.for_each_queried(|replica| replicas.push(replica));

        replicas.sort_by_key(|&replica| self.placement.rank(self.coordinator(), replica));
        replicas
    }

    /// A new exchange on this route, before any message. The caller sets `begun`, and the `version`
    /// of a write.
    #[inline]
    pub fn replica_op(&self) -> ReplicaOp {
        ReplicaOp::new(self.key, self.kind, self.requester, self.destination)
    }

    /// The route of another request that goes to the same coordinator and serving replica. Which
    /// replicas a quorum asks can depend on the key and the stream.
    #[inline]
    #[must_use]
    pub fn for_request(mut self, key: KeyId, rng_stream: RngStream) -> Route<'a> {
        self.key = key;
        self.requester.rng_stream = rng_stream;
        self
    }

    /// The route of the same request if its requester sends it again now.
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

    /// The route on which the coordinator passes the request on; `None` if it serves the request.
    pub fn forwarded(self) -> Option<Route<'a>> {
        let here = self.coordinator();
        // Only a leader may accept a write, even if the requester has not learnt of its successor.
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

        // The requester knows no better replica, but one that cannot serve may know one.
        let replica = self.serving_replica()?;
        let alternative = self.with_destination(self.destination_from(here));
        if self.placement.is_known_down(here, replica) {
            Some(alternative.with_target(Target::Pinned))
        } else {
            None
        }
    }

    /// The route of a read that was sent back to its requester, who now turns to `replica`.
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

    /// The route of a read that needs a fresher version than usual.
    #[must_use]
    pub fn upgraded(self, read: StrongRead) -> Route<'a> {
        match read {
            StrongRead::Primary => self.via_leader(),
            StrongRead::Quorum => self.with_target(Target::Majority),
        }
    }

    /// The route of a read whose requester turns to the current leader, if the policy has one.
    #[must_use]
    pub fn via_leader(self) -> Route<'a> {
        self.via_leader_for(self.requester.location)
    }

    /// The route to the replica that a location considers the leader.
    fn via_leader_for(self, location: LocationIx) -> Route<'a> {
        let Some(leader) = self.policy.leader_for(location, self.placement) else {
            return self;
        };

        self.with_destination(Destination::replica(leader, self.placement))
            .with_target(Target::Leader)
    }

    /// Whether a read can be served by `replica`. A witness, for example, serves none.
    pub fn can_redirect_to(self, replica: ReplicaIx) -> bool {
        let location = self.placement.at[replica];
        let redirect = self.with_destination(Destination::replica(replica, self.placement));

        // With `random-backup`, the primary is no destination, but it is the last resort.
        redirect.is_possible_from(location)
            || self
                .policy
                .leader_for(self.requester.location, self.placement)
                == Some(replica)
    }

    /// The routes to the replicas that have these shares of the requests, unless a share is 0.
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

    /// Where the request would go if it were sent from `location`.
    fn destination_from(&self, location: LocationIx) -> Destination {
        let requester = self.requester.with_location(location);
        self.policy
            .destination(self.kind, self.key, requester, self.placement)
    }

    /// Whether a request that is sent from `location` now can reach the same coordinator.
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
    /// Moves the exchange to another route of the same request.
    #[inline]
    pub fn reroute(&mut self, route: Route) {
        self.coordinator = route.coordinator();
        self.replica = route.serving_replica();
        self.target = route.requester.target;
    }
}
