//! Network delays between the locations of a case, and in one trial.

use rand::RngExt;
use rand::distr::Open01;

use super::geo::Profile;
use super::spec::Leg;
use crate::base::{LocationIx, Rng, RngStream, Span};
use crate::dist::Dist;

/// The network of a case.
#[derive(Clone, Debug)]
pub struct Network {
    names: Vec<String>,
    one_way: Vec<Span>,
    jitter: Option<Dist<Span>>,
    detours: Option<Profile>,
    legs: Vec<Dist<Span>>,
    leg_of_pair: Vec<Option<u16>>,
    halves_round_trips: bool,
}

/// A rule that sets the delays of some legs between some pairs of locations.
#[derive(Clone, Debug)]
pub struct Route {
    /// The locations that begin the exchange; `None` for any.
    pub from: Option<Vec<LocationIx>>,
    /// The locations that respond; `None` for any.
    pub to: Option<Vec<LocationIx>>,
    /// The delays in the order of [`Leg::ALL`].
    pub legs: [Option<Dist<Span>>; 6],
}

impl Network {
    /// Creates a network of named locations. `round_trip` returns the base round-trip time of a
    /// pair; each direction takes half of it. `jitter` is added to each message. `detours` selects
    /// the profile for random detours. The last of the `routes` that matches a pair and leg
    /// overrides all other delays.
    pub fn new(
        names: Vec<String>,
        round_trip: impl Fn(LocationIx, LocationIx) -> Span,
        jitter: Option<Dist<Span>>,
        detours: Option<Profile>,
        routes: Vec<Route>,
    ) -> Network {
        let count = names.len();
        let pair = |index: usize| {
            (
                LocationIx::from_position(index / count),
                LocationIx::from_position(index % count),
            )
        };
        let one_way = (0..count * count)
            .map(|index| round_trip(pair(index).0, pair(index).1).half())
            .collect();
        let halves_round_trips = routes
            .iter()
            .flat_map(|route| route.legs.iter().flatten())
            .any(Dist::is_half);
        let (legs, leg_of_pair) = (Vec::new(), Vec::new());
        let mut network = Network {
            names,
            one_way,
            jitter,
            detours,
            legs,
            leg_of_pair,
            halves_round_trips,
        };
        for route in routes {
            network.add_route(route);
        }
        network
    }

    fn add_route(&mut self, route: Route) {
        let count = self.names.len();
        self.leg_of_pair
            .resize(Leg::ALL.len() * count * count, None);
        let all = || (0..count).collect();
        let ends = |ends: Option<Vec<LocationIx>>| -> Vec<usize> {
            ends.map_or_else(all, |ends| {
                ends.into_iter().map(LocationIx::index).collect()
            })
        };
        let (from, to) = (ends(route.from), ends(route.to));
        for (leg, dist) in route.legs.into_iter().enumerate() {
            let Some(dist) = dist else { continue };
            self.legs.push(dist);
            let index =
                u16::try_from(self.legs.len() - 1).expect("the number of routes is limited");
            for initiator in &from {
                for responder in &to {
                    self.leg_of_pair[(leg * count + initiator) * count + responder] = Some(index);
                }
            }
        }
    }

    /// Whether the round trips of a pair have a distribution. Request and answer then take half of
    /// one draw each: independent halves would make long round trips too rare.
    #[inline]
    pub fn halves_round_trips(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> bool {
        self.halves_round_trips
            && self
                .leg_delay(leg, initiator, responder)
                .is_some_and(Dist::is_half)
    }

    /// Sorts locations by base round-trip time from `from`, nearest first; ties keep their order.
    pub fn nearest_first(&self, from: LocationIx, among: &[LocationIx]) -> Vec<LocationIx> {
        let mut order = among.to_vec();
        order.sort_by_key(|&to| (to != from, self.base_round_trip(from, to)));
        order
    }

    /// The random delay added to each message.
    pub(super) fn jitter(&self) -> Option<&Dist<Span>> {
        self.jitter.as_ref()
    }

    /// The delay distributions of legs that have their own.
    pub(super) fn legs(&self) -> &[Dist<Span>] {
        &self.legs
    }

    /// The index in [`Network::legs`] for a leg between the initiator and the responder, if it has
    /// its own delay.
    #[inline]
    pub(super) fn own_leg(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<usize> {
        if self.leg_of_pair.is_empty() {
            return None;
        }
        let count = self.names.len();
        self.leg_of_pair[(leg as usize * count + initiator.index()) * count + responder.index()]
            .map(usize::from)
    }

    /// The delay distribution of a leg between the initiator and the responder, if it has its own.
    pub fn leg_delay(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<&Dist<Span>> {
        self.own_leg(leg, initiator, responder)
            .map(|index| &self.legs[index])
    }

    /// The travel time of a leg, if it is the same for all messages in all trials.
    pub fn constant_delay(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<Span> {
        match self.leg_delay(leg, initiator, responder) {
            Some(delay) => delay.as_constant(),
            None if self.detours.is_some() => None,
            None => {
                let jitter = self
                    .jitter
                    .as_ref()
                    .map_or(Some(Span::ZERO), Dist::as_constant)?;
                Some(self.base_of(leg, initiator, responder) + jitter)
            }
        }
    }

    /// The typical travel time of a request and its response over all trials, without jitter. Legs
    /// with their own delay contribute its median.
    pub fn median_round_trip(
        &self,
        legs: [Leg; 2],
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Span {
        let one_way = |leg| match self.own_leg(leg, initiator, responder) {
            Some(index) => self.legs[index].median(),
            None => self.base_of(leg, initiator, responder),
        };
        legs.into_iter()
            .map(one_way)
            .fold(Span::ZERO, |sum, delay| sum + delay)
    }

    /// The base delay in one direction, without jitter and detour.
    pub fn base(&self, from: LocationIx, to: LocationIx) -> Span {
        self.one_way[from.index() * self.names.len() + to.index()]
    }

    /// The base delay of both directions, which may differ.
    pub fn base_round_trip(&self, one: LocationIx, other: LocationIx) -> Span {
        self.base(one, other) + self.base(other, one)
    }

    /// The base delay of a leg between the initiator and the responder.
    pub(super) fn base_of(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> Span {
        if leg.is_back() {
            self.base(responder, initiator)
        } else {
            self.base(initiator, responder)
        }
    }
}

/// The network in one trial, with the detours drawn for it.
pub struct TrialNetwork<'a> {
    network: &'a Network,
    one_way: Vec<Span>,
}

/// The delay of messages of one leg between two locations in one trial.
#[derive(Clone, Copy, Debug)]
pub struct LinkDelay<'a> {
    base: Span,
    /// Drawn and added for each message.
    random: Option<&'a Dist<Span>>,
}

impl<'a> TrialNetwork<'a> {
    /// Draws the detour of each pair from a random stream named after both locations.
    pub fn of_trial(network: &'a Network, rng_stream: RngStream) -> TrialNetwork<'a> {
        let names = &network.names;
        TrialNetwork::with_detours(network, |a, b| {
            let (low, high) = if names[a] < names[b] { (a, b) } else { (b, a) };
            Some(
                rng_stream
                    .named(&names[low])
                    .named(&names[high])
                    .rng()
                    .sample(Open01),
            )
        })
    }

    /// Determines the detour of each pair by a random number between 0 and 1, exclusive. Pairs
    /// without one have none.
    pub fn with_detours(
        network: &'a Network,
        uniform: impl Fn(usize, usize) -> Option<f64>,
    ) -> TrialNetwork<'a> {
        let mut one_way = network.one_way.clone();
        if let Some(profile) = network.detours {
            let count = network.names.len();
            for a in 0..count {
                for (b, uniform) in (0..a).filter_map(|b| Some((b, uniform(a, b)?))) {
                    let [a_b, b_a] = [one_way[a * count + b], one_way[b * count + a]];
                    let typical_ms = (a_b + b_a).as_secs_f64() * 1e3;
                    let factor = profile.detour(typical_ms, uniform);
                    for index in [a * count + b, b * count + a] {
                        one_way[index] =
                            Span::from_nanos_f64(one_way[index].as_nanos() as f64 * factor);
                    }
                }
            }
        }
        TrialNetwork { network, one_way }
    }

    /// Draws the travel time of one message.
    #[inline]
    pub fn delay(&self, leg: Leg, from: LocationIx, to: LocationIx, rng_stream: RngStream) -> Span {
        let LinkDelay { base, random } = self.delay_of(leg, from, to);
        random.map_or(base, |random| base + random.first_of(rng_stream))
    }

    /// The delay of one leg between two locations, for repeated use.
    #[inline]
    pub fn delay_of(&self, leg: Leg, from: LocationIx, to: LocationIx) -> LinkDelay<'a> {
        let network = self.network;
        let count = network.names.len();
        let (initiator, responder) = if leg.is_back() {
            (to, from)
        } else {
            (from, to)
        };
        if let Some(index) = network.own_leg(leg, initiator, responder) {
            return LinkDelay {
                base: Span::ZERO,
                random: Some(&network.legs[index]),
            };
        }
        LinkDelay {
            base: self.one_way[from.index() * count + to.index()],
            random: network.jitter.as_ref(),
        }
    }
}

impl LinkDelay<'_> {
    /// The minimum travel time.
    pub fn base(&self) -> Span {
        self.base
    }

    /// Draws the travel times of several messages, in nanoseconds.
    pub fn delay_each(&self, rng: &mut Rng, delays: &mut [f64]) {
        match self.random {
            Some(random) => random.sample_each(rng, delays),
            None => delays.fill(0.0),
        }
        let base = self.base.as_nanos() as f64;
        delays.iter_mut().for_each(|delay| *delay += base);
    }

    /// Draws the travel time of one message.
    #[inline]
    pub fn delay(&self, rng: &mut Rng) -> Span {
        match self.random {
            Some(random) => self.base + random.sample(rng),
            None => self.base,
        }
    }
}
