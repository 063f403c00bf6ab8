//! Models how long a message takes to travel between two locations.
//!
//! A round trip has two *legs*: the *initiator* sends a request, and the *responder* sends a
//! response. Both keep their roles for the whole round trip. In contrast, `from` and `to` name a
//! single message's sender and receiver (except in a [`LinkRule`]). If Paris queries Tokyo, the
//! response has `initiator` Paris but `from` Tokyo.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, Rng, RngStream};

use super::profile::Profile;
use super::spec::Leg;

/// A delay override for selected legs and location pairs.
#[derive(Clone, Debug)]
pub struct LinkRule {
    /// The initiating locations to match, or `None` for all.
    pub from: Option<Vec<LocationIx>>,
    /// The responding locations that this rule applies to, or `None` for all.
    pub to: Option<Vec<LocationIx>>,
    /// Per-leg delays, in [`Leg::ALL`] order. `None` keeps the leg's existing delay.
    pub legs: [Option<Dist<Duration>>; Leg::ALL.len()],
}

/// A case's network latency model, shared by all trials and independent of the seed.
///
/// By default, a message's delay is the link's base delay plus jitter. A matching [`LinkRule`]
/// replaces both.
#[derive(Clone, Debug)]
pub struct Network {
    location_count: usize,
    /// One-way delays, indexed by [`Network::pair_index`].
    base_delays: Vec<Duration>,
    jitter: Option<Dist<Duration>>,
    /// The geographic profile used to estimate the base delays, or `None` if the scenario sets them
    /// explicitly.
    profile: Option<Profile>,
    /// Delay overrides from all link rules.
    rule_delays: Vec<Dist<Duration>>,
    /// Maps a [`Network::leg_index`] to an index into `rule_delays`. Empty if there are no rules.
    rule_delay_indices: Vec<Option<u16>>,
    /// Whether `rule_delays` contains a halved round-trip distribution. If not,
    /// [`Network::halves_round_trips`] skips its per-message lookup.
    has_halved_delays: bool,
}

impl Network {
    /// Builds a network that connects `location_count` locations.
    ///
    /// A pair's one-way delay is half its `round_trip` time, plus per-message `jitter`. `rules`
    /// override that delay, and the last rule to match a pair and leg wins.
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

    /// Records which geographic profile produced the base delays.
    #[must_use]
    pub fn with_profile(mut self, profile: Profile) -> Network {
        self.profile = Some(profile);
        self
    }

    /// Returns the geographic profile if it determines any delay between two different locations.
    /// [`Profile::accuracy`] gives the error in those delays.
    ///
    /// Returns `None` if the scenario sets every inter-location delay explicitly or has only one
    /// location.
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

    /// Returns the one-way base delay, which excludes jitter.
    #[inline]
    pub(crate) fn base(&self, from: LocationIx, to: LocationIx) -> Duration {
        self.base_delays[self.pair_index(from, to)]
    }

    /// Returns the round-trip time, ignoring jitter and link rules. Sums both directions because
    /// links can be asymmetric.
    pub fn base_round_trip(&self, from: LocationIx, to: LocationIx) -> Duration {
        self.base(from, to) + self.base(to, from)
    }

    /// Returns the base delay in the direction that `leg` travels.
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

    /// Returns a sort key that orders locations by base round-trip time from `from`. The key for
    /// `from` itself is `None`, so it always sorts first.
    pub fn distance(&self, from: LocationIx, to: LocationIx) -> Option<Duration> {
        (to != from).then(|| self.base_round_trip(from, to))
    }

    /// Samples the one-way delay for a message sent from `from` to `to`.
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

    /// Looks up the delay distribution for `leg` messages sent from `from` to `to`. Reuse the
    /// result to avoid a lookup per message.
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

    /// Iterates over all delay distributions: the jitter and every link rule override.
    pub fn random_delays(&self) -> impl Iterator<Item = &Dist<Duration>> {
        self.jitter.iter().chain(&self.rule_delays)
    }

    /// Returns a tail bound on extra delay, meaning a message's delay minus its link's minimum. On
    /// any link, the extra delay exceeds this bound with probability at most `1 / messages`.
    pub fn extra_delay_tail_bound(&self, messages: f64) -> Duration {
        let mut max_nanos = 0;
        for delay in self.random_delays() {
            let tail_nanos = delay.tail_bound(messages).as_nanos();
            max_nanos = max_nanos.max(tail_nanos.saturating_sub(delay.min().as_nanos()));
        }
        Duration::from_nanos(max_nanos)
    }

    /// Returns the index of the delay override for a message sent from `from` to `to`, or `None` if
    /// no link rule matches.
    pub fn message_rule_index(&self, leg: Leg, from: LocationIx, to: LocationIx) -> Option<usize> {
        if leg.is_response() {
            self.rule_delay_index(leg, to, from)
        } else {
            self.rule_delay_index(leg, from, to)
        }
    }

    /// Returns the delay override for this leg and location pair, or `None` if no link rule
    /// matches.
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

    /// Returns true if this leg's delay is sampled by halving a round-trip time.
    ///
    /// In that case, the request and response must share one sample. Independent samples would
    /// usually pair a slow half with a fast half and understate tail latency.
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

    /// Returns the leg's delay, or `None` if it varies from message to message.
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

    /// Returns a typical round-trip time by summing the median delays of the request and response
    /// `legs`. Ignores jitter.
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

    /// Returns the median of the leg's delay override, or its base delay if no link rule matches.
    /// Ignores jitter.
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

    /// Returns the index into [`Network::rule_delays`] for this leg and location pair, or `None` if
    /// no link rule matches.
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

    /// Flattens `(from, to)` into a row-major index.
    #[inline]
    fn pair_index(&self, from: LocationIx, to: LocationIx) -> usize {
        from.index() * self.location_count + to.index()
    }

    /// Flattens `(leg, initiator, responder)` into a row-major index.
    #[inline]
    fn leg_index(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> usize {
        let pair_count = self.base_delays.len();
        leg as usize * pair_count + self.pair_index(initiator, responder)
    }
}

fn locations(count: usize) -> impl Iterator<Item = LocationIx> {
    (0..count).map(LocationIx::from_position)
}

/// The one-way delay distribution for a specific leg and location pair.
#[derive(Clone, Copy, Debug)]
pub struct LinkDelay<'a> {
    base: Duration,
    /// Sampled per message and added to `base`.
    random: Option<&'a Dist<Duration>>,
}

impl LinkDelay<'_> {
    /// Returns the delay's fixed component, which is a lower bound for every message.
    pub fn base(&self) -> Duration {
        self.base
    }

    /// Returns the distribution of the per-message delay added to [`LinkDelay::base`].
    pub fn random_part(&self) -> Dist<Duration> {
        let random = self.random.cloned();
        random.unwrap_or_else(|| Dist::constant(Duration::ZERO))
    }

    /// Returns the smallest possible delay.
    pub fn min_delay(&self) -> Duration {
        self.base + self.random.map_or(Duration::ZERO, Dist::min)
    }

    /// Returns a delay that a message exceeds with probability at most `1 / messages`.
    pub fn tail_bound(&self, messages: f64) -> Duration {
        self.base
            + self
                .random
                .map_or(Duration::ZERO, |random| random.tail_bound(messages))
    }

    /// Samples one message's delay.
    #[inline]
    pub fn delay(&self, rng: &mut Rng) -> Duration {
        match self.random {
            Some(random) => self.base + random.sample(rng),
            None => self.base,
        }
    }

    /// Fills `delays` with sampled delays, in nanoseconds.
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
