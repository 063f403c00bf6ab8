//! Where a request goes: to which coordinator, and to which replicas.
//!
//! [`Policy::route`] is the only place that decides this. Events, the direct execution and the
//! observers all follow its [`Route`]. Checks and formulas, which have no request at hand, use
//! [`Policy::possible_routes`].
//!
//! A request is routed when it is sent, and its [`Exchange`] carries the choice. It reaches another
//! replica only by a message: it is sent anew ([`Route::renewed`]), a coordinator that cannot serve
//! it passes it on ([`Route::forwarded`]), or a replica sends it back ([`Route::redirected_to`]).

use edgelag_base::{KeyId, LocationIx, ReplicaIx, RngStream};

use super::candidates::Candidates;
use super::exchange::{Exchange, ExchangeKind};
use super::placement::Placement;
use super::policy::Policy;
use super::read_plan::ReadPlan;
use super::requester::{Destination, Requester, StrongRead, Target};
use super::traits::Copies;

/// Where one request goes, as long as the placement stays the same.
#[derive(Clone, Copy, Debug)]
pub struct Route<'a> {
    policy: &'a Policy,
    placement: &'a Placement,
    kind: ExchangeKind,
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
    pub share: f64,
}

impl Policy {
    /// Decides where a request goes.
    #[inline]
    pub fn route<'a>(
        &'a self,
        kind: ExchangeKind,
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
    pub fn route_of<'a>(&'a self, exchange: &Exchange, placement: &'a Placement) -> Route<'a> {
        Route {
            policy: self,
            placement,
            kind: exchange.kind,
            key: exchange.key,
            requester: exchange.requester(),
            destination: Destination {
                coordinator: exchange.coordinator,
                replica: exchange.replica,
            },
        }
    }

    /// All routes of the reads or writes from a location; at least one. Whoever keeps something
    /// about the way from a location, such as its delays, must keep it for each of these routes.
    pub fn possible_routes<'a>(
        &'a self,
        kind: ExchangeKind,
        location: LocationIx,
        placement: &'a Placement,
    ) -> Vec<PossibleRoute<'a>> {
        let requester = Requester::new(location, RngStream::for_trial(0, 0));
        let any_route = self.route(kind, KeyId(0), requester, placement);

        match &self.traits.copies {
            Copies::AtHome(homes) => {
                return any_route.to_each_replica(&homes.shares(placement.count()));
            }
            Copies::Everywhere | Copies::Except(_) | Copies::Sloppy(_) | Copies::Ring(_) => {}
        }

        let mut routes = Vec::new();
        any_route.for_each_alternative(|route| routes.push(route));

        let share = 1.0 / routes.len() as f64;
        routes
            .into_iter()
            .map(|route| PossibleRoute { route, share })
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
    pub fn for_each_asked(&self, mut ask: impl FnMut(ReplicaIx)) -> u16 {
        let read = self.exchange();
        match &self.policy.traits.reads {
            ReadPlan::FirstOf(plan) => plan.for_each_asked(&read, self.placement, ask),
            ReadPlan::Local | ReadPlan::Steps(_) => {
                ask(read.serving_replica());
                1
            }
        }
    }

    /// The replicas that a read with this destination and key could ask under any random stream,
    /// including ties, hedged requests and stand-ins. Each read stays within one element, such as a
    /// region. [`Route::for_each_alternative`] lists the other destinations.
    pub fn candidates(&self) -> Vec<Candidates> {
        let read = self.exchange();
        match &self.policy.traits.reads {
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
        self.policy
            .for_each_destination(self.kind, self.key, from, self.placement, |to| {
                visit(self.to(to));
            });
    }

    /// The replicas that a read asks, in the coordinator's order of preference.
    pub fn asked_by_preference(&self) -> Vec<ReplicaIx> {
        let mut replicas = Vec::new();
        self.for_each_asked(|replica| replicas.push(replica));

        replicas.sort_by_key(|&replica| self.placement.rank(self.coordinator(), replica));
        replicas
    }

    /// A new exchange on this route, before any message. The caller sets `begun`, and the `version`
    /// of a write.
    #[inline]
    pub fn exchange(&self) -> Exchange {
        Exchange::new(self.key, self.kind, self.requester, self.destination)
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
    pub fn renewed(self) -> Route<'a> {
        match self.requester.target {
            Target::Leader => self.via_leader(),
            Target::Majority => self.to(self.destination_from(self.requester.location)),
            Target::Usual | Target::Fixed => {
                let destination = self.destination_from(self.requester.location);
                self.to(destination).with_target(Target::Usual)
            }
        }
    }

    /// The route on which the coordinator passes the request on; `None` if it serves the request.
    pub fn forwarded(self) -> Option<Route<'a>> {
        let here = self.coordinator();
        // Only a leader may accept a write, even if the requester has not learnt of its successor.
        let is_write_in_split =
            self.kind == ExchangeKind::Write && !self.placement.believed_leaders.is_empty();
        match self.requester.target {
            Target::Majority => {}
            Target::Usual if !is_write_in_split => {}
            Target::Usual | Target::Leader => {
                return Some(self.via_leader_for(here)).filter(|new| new.coordinator() != here);
            }
            Target::Fixed => return None,
        }

        if self.is_possible_from(here) {
            return None;
        }
        if !self.is_possible_from(self.requester.location) {
            return Some(self.renewed());
        }

        // The requester knows no better replica, but one that cannot serve may know one.
        let replica = self.serving_replica()?;
        let better = self.to(self.destination_from(here));
        if self.placement.is_known_down(here, replica) {
            Some(better.with_target(Target::Fixed))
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
        self.to(destination).with_target(Target::Fixed)
    }

    /// The route of a read that needs a fresher version than usual.
    #[must_use]
    pub fn strengthened(self, read: StrongRead) -> Route<'a> {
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

        self.to(Destination::replica(leader, self.placement))
            .with_target(Target::Leader)
    }

    /// Whether a read can be served by `replica`. A witness, for example, serves none.
    pub fn can_redirect_to(self, replica: ReplicaIx) -> bool {
        let location = self.placement.at[replica];
        let there = self.to(Destination::replica(replica, self.placement));

        // With `random-backup`, the primary is no destination, but it is the last resort.
        there.is_possible_from(location)
            || self
                .policy
                .leader_for(self.requester.location, self.placement)
                == Some(replica)
    }

    /// The routes to the replicas that have these shares of the requests, unless a share is 0.
    fn to_each_replica(self, shares: &[f64]) -> Vec<PossibleRoute<'a>> {
        let mut routes = Vec::new();
        for (replica, &share) in self.placement.replicas().zip(shares) {
            if share > 0.0 {
                let route = self.to(Destination::replica(replica, self.placement));
                routes.push(PossibleRoute { route, share });
            }
        }
        routes
    }

    /// Where the request would go if it were sent from `location`.
    fn destination_from(&self, location: LocationIx) -> Destination {
        let requester = self.requester.moved_to(location);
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
    fn to(self, destination: Destination) -> Route<'a> {
        Route {
            destination,
            ..self
        }
    }
}

impl Exchange {
    /// Moves the exchange to another route of the same request.
    #[inline]
    pub fn reroute(&mut self, route: Route) {
        self.coordinator = route.coordinator();
        self.replica = route.serving_replica();
        self.target = route.requester.target;
    }
}
