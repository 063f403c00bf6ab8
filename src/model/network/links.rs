//! Network delays between the locations of a case.
//!
//! An *exchange* is a request and its response; each of these messages is a *leg*. The *initiator*
//! sends the request, and the *responder* answers it. These roles do not change with the leg: for a
//! response, the sender is the responder. Parameters named `from` and `to` mean the sender and the
//! receiver of one message, except in a [`LinkRule`].

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, Rng, RngStream};

use super::profile::Profile;
use super::spec::Leg;

/// A rule that sets the delays of some legs between some pairs of locations.
#[derive(Clone, Debug)]
pub struct LinkRule {
    /// The locations that begin the exchange; `None` for any.
    pub from: Option<Vec<LocationIx>>,
    /// The locations that respond; `None` for any.
    pub to: Option<Vec<LocationIx>>,
    /// The delays in the order of [`Leg::ALL`]; `None` for legs that the rule leaves as they are.
    pub legs: [Option<Dist<Duration>>; Leg::ALL.len()],
}

/// The network of a case. It is the same in all trials, and for all seeds.
///
/// A message takes the base delay of its pair of locations plus jitter, unless a [`LinkRule`] sets the
/// delay of its leg.
#[derive(Clone, Debug)]
pub struct Network {
    location_count: usize,
    /// The delay in one direction, by [`Network::pair_index`].
    base_delays: Vec<Duration>,
    jitter: Option<Dist<Duration>>,
    /// The formula that gave the base delays; `None` if the scenario states them.
    profile: Option<Profile>,
    /// The delays that routes set.
    rule_delays: Vec<Dist<Duration>>,
    /// Indices into `route_delays`, by [`Network::leg_index`]. Empty if there are no routes.
    rule_delay_indices: Vec<Option<u16>>,
    /// Whether any of `route_delays` is half of a round trip. If false,
    /// [`Network::halves_round_trips`] can skip its lookup for every message.
    has_halved_delays: bool,
}

impl Network {
    /// Creates a network of `location_count` locations.
    ///
    /// `round_trip` returns the base round-trip time of a pair; each direction takes half of it.
    /// `jitter` is added to each message. The last of the `routes` that matches a pair and leg
    /// overrides all other delays.
    pub fn new(
        location_count: usize,
        round_trip: impl Fn(LocationIx, LocationIx) -> Duration,
        jitter: Option<Dist<Duration>>,
        rules: Vec<LinkRule>,
    ) -> Network {
        let mut base_delays = Vec::with_capacity(location_count * location_count);
        for from in locations(location_count) {
            for to in locations(location_count) {
                base_delays.push(round_trip(from, to).half());
            }
        }

        let mut network = Network {
            location_count,
            base_delays,
            jitter,
            profile: None,
            rule_delays: Vec::new(),
            rule_delay_indices: Vec::new(),
            has_halved_delays: false,
        };
        for rule in rules {
            network.add_rule(rule);
        }
        network
    }

    /// Records that the base delays come from the geographic formula of this profile.
    #[must_use]
    pub fn with_profile(mut self, profile: Profile) -> Network {
        self.profile = Some(profile);
        self
    }

    /// The profile of the geographic formula, if the delay of any leg between two different
    /// locations comes from it; see [`Profile::accuracy`]. `None` if the scenario states all these
    /// delays, or has a single location.
    pub fn profile_in_use(&self) -> Option<Profile> {
        let profile = self.profile?;

        for initiator in locations(self.location_count) {
            for responder in locations(self.location_count) {
                let has_rule = |&leg: &Leg| self.rule_delay(leg, initiator, responder).is_some();
                if initiator != responder && !Leg::ALL.iter().all(has_rule) {
                    return Some(profile);
                }
            }
        }
        None
    }

    fn add_rule(&mut self, rule: LinkRule) {
        let count = self.location_count;
        self.rule_delay_indices
            .resize(Leg::ALL.len() * count * count, None);

        let initiators = rule.from.unwrap_or_else(|| locations(count).collect());
        let responders = rule.to.unwrap_or_else(|| locations(count).collect());

        for (leg, delay) in Leg::ALL.into_iter().zip(rule.legs) {
            let Some(delay) = delay else {
                continue;
            };
            let delay_index =
                u16::try_from(self.rule_delays.len()).expect("the number of routes is limited");
            self.has_halved_delays |= delay.is_halved();
            self.rule_delays.push(delay);

            for &initiator in &initiators {
                for &responder in &responders {
                    let leg_index = self.leg_index(leg, initiator, responder);
                    self.rule_delay_indices[leg_index] = Some(delay_index);
                }
            }
        }
    }

    /// The base delay in one direction, without jitter.
    #[inline]
    pub(crate) fn base(&self, from: LocationIx, to: LocationIx) -> Duration {
        self.base_delays[self.pair_index(from, to)]
    }

    /// The sum of the base delays of both directions, which may differ.
    pub fn base_round_trip(&self, from: LocationIx, to: LocationIx) -> Duration {
        self.base(from, to) + self.base(to, from)
    }

    /// The base delay of a leg between the initiator and the responder.
    pub(super) fn leg_base_delay(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Duration {
        if leg.is_response() {
            self.base(responder, initiator)
        } else {
            self.base(initiator, responder)
        }
    }

    /// How far `to` is from `from`, to sort locations by: the base round-trip time. `from` itself
    /// is nearer than all others, and has `None`.
    pub fn distance(&self, from: LocationIx, to: LocationIx) -> Option<Duration> {
        (to != from).then(|| self.base_round_trip(from, to))
    }

    /// Draws the travel time of one message from its sender to its receiver.
    #[inline]
    pub fn delay(
        &self,
        leg: Leg,
        from: LocationIx,
        to: LocationIx,
        rng_stream: RngStream,
    ) -> Duration {
        let link = self.link_delay(leg, from, to);
        match link.random {
            Some(random) => link.base + random.sample_once(rng_stream),
            None => link.base,
        }
    }

    /// The delay distribution of one leg from its sender to its receiver. Keep it to draw the
    /// travel times of many messages without further lookups.
    #[inline]
    pub fn link_delay(&self, leg: Leg, from: LocationIx, to: LocationIx) -> LinkDelay<'_> {
        let rule_delay = if leg.is_response() {
            self.rule_delay(leg, to, from)
        } else {
            self.rule_delay(leg, from, to)
        };

        match rule_delay {
            Some(delay) => LinkDelay {
                base: Duration::ZERO,
                random: Some(delay),
            },
            None => LinkDelay {
                base: self.base(from, to),
                random: self.jitter.as_ref(),
            },
        }
    }

    /// Lists every distribution that a message's delay can be drawn from.
    pub fn random_delays(&self) -> impl Iterator<Item = &Dist<Duration>> {
        self.jitter.iter().chain(&self.rule_delays)
    }

    /// The delay beyond the shortest of its link that at most one of this many `messages` exceeds.
    pub fn extra_delay_tail_bound(&self, messages: f64) -> Duration {
        let mut max_nanos = 0;
        for delay in self.random_delays() {
            let tail_nanos = delay.tail_bound(messages).as_nanos();
            max_nanos = max_nanos.max(tail_nanos.saturating_sub(delay.min().as_nanos()));
        }
        Duration::from_nanos(max_nanos)
    }

    /// Identifies the delay that a route sets for a message from its sender to its receiver, if
    /// any.
    pub fn message_rule_index(&self, leg: Leg, from: LocationIx, to: LocationIx) -> Option<usize> {
        if leg.is_response() {
            self.rule_delay_index(leg, to, from)
        } else {
            self.rule_delay_index(leg, from, to)
        }
    }

    /// The delay that a route sets for a leg between the initiator and the responder, if any.
    #[inline]
    pub fn rule_delay(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<&Dist<Duration>> {
        let index = self.rule_delay_index(leg, initiator, responder)?;
        Some(&self.rule_delays[index])
    }

    /// Whether the delay of this leg is half of a draw from a distribution of whole round trips.
    ///
    /// The request and the response must then use the same draw. With two independent draws, a slow
    /// half would usually meet a fast half, and long round trips would be too rare.
    #[inline]
    pub fn halves_round_trips(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> bool {
        self.has_halved_delays
            && self
                .rule_delay(leg, initiator, responder)
                .is_some_and(Dist::is_halved)
    }

    /// The travel time of a leg, if it is the same for all messages.
    pub fn constant_delay(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<Duration> {
        if let Some(delay) = self.rule_delay(leg, initiator, responder) {
            return delay.as_constant();
        }

        let jitter = match &self.jitter {
            Some(jitter) => jitter.as_constant()?,
            None => Duration::ZERO,
        };
        Some(self.leg_base_delay(leg, initiator, responder) + jitter)
    }

    /// The typical travel time of a request and its response, without jitter. A leg
    /// whose delay a route sets contributes its median.
    pub fn median_round_trip(
        &self,
        legs: [Leg; 2],
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Duration {
        let [request, response] = legs;
        self.median_delay(request, initiator, responder)
            + self.median_delay(response, initiator, responder)
    }

    /// The typical travel time of one leg, as in [`Network::median_round_trip`].
    pub fn median_delay(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> Duration {
        match self.rule_delay(leg, initiator, responder) {
            Some(delay) => delay.median(),
            None => self.leg_base_delay(leg, initiator, responder),
        }
    }

    pub(super) fn jitter(&self) -> Option<&Dist<Duration>> {
        self.jitter.as_ref()
    }

    pub(super) fn rule_delays(&self) -> &[Dist<Duration>] {
        &self.rule_delays
    }

    /// The position of [`Network::rule_delay`] in [`Network::rule_delays`].
    #[inline]
    pub(super) fn rule_delay_index(
        &self,
        leg: Leg,
        initiator: LocationIx,
        responder: LocationIx,
    ) -> Option<usize> {
        if self.rule_delay_indices.is_empty() {
            return None;
        }
        self.rule_delay_indices[self.leg_index(leg, initiator, responder)].map(usize::from)
    }

    /// The position in a list with one entry for each ordered pair of locations.
    #[inline]
    fn pair_index(&self, from: LocationIx, to: LocationIx) -> usize {
        from.index() * self.location_count + to.index()
    }

    /// The position in a list with one entry for each leg and ordered pair of locations.
    #[inline]
    fn leg_index(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> usize {
        let pair_count = self.base_delays.len();
        leg as usize * pair_count + self.pair_index(initiator, responder)
    }
}

/// The first `count` locations.
fn locations(count: usize) -> impl Iterator<Item = LocationIx> {
    (0..count).map(LocationIx::from_position)
}

/// The delay of messages of one leg between two locations.
#[derive(Clone, Copy, Debug)]
pub struct LinkDelay<'a> {
    base: Duration,
    /// Drawn and added for each message.
    random: Option<&'a Dist<Duration>>,
}

impl LinkDelay<'_> {
    /// The fixed part of the travel time; no message is faster.
    pub fn base(&self) -> Duration {
        self.base
    }

    /// What each message takes in addition to [`LinkDelay::base`].
    pub fn random_part(&self) -> Dist<Duration> {
        let random = self.random.cloned();
        random.unwrap_or_else(|| Dist::constant(Duration::ZERO))
    }

    /// The shortest travel time.
    pub fn min_delay(&self) -> Duration {
        self.base + self.random.map_or(Duration::ZERO, Dist::min)
    }

    /// A travel time that at most one of this many `messages` exceeds.
    pub fn tail_bound(&self, messages: f64) -> Duration {
        self.base
            + self
                .random
                .map_or(Duration::ZERO, |random| random.tail_bound(messages))
    }

    /// Draws the travel time of one message.
    #[inline]
    pub fn delay(&self, rng: &mut Rng) -> Duration {
        match self.random {
            Some(random) => self.base + random.sample(rng),
            None => self.base,
        }
    }

    /// Draws a travel time in nanoseconds for each element of `delays`.
    pub fn sample_each(&self, rng: &mut Rng, delays: &mut [f64]) {
        match self.random {
            Some(random) => random.sample_into(rng, delays),
            None => delays.fill(0.0),
        }

        let base = self.base.as_nanos() as f64;
        for delay in delays {
            *delay += base;
        }
    }
}
