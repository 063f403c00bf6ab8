//! What shortcuts, observers and bounds rely on, for the cache options of random scenarios and
//! random sequences of inputs.

use std::sync::Arc;

use rand::RngExt;

use edgelag_base::{Duration, Failure, GarbageCollection, KeyId, Rng, RngStream, Time, Version};
use edgelag_model::cache::{
    Action, Cache, Change, Decision, Demand, Fill, Input, Rules, Setup, Snapshot, TierSpec,
};
use edgelag_model::case::Namespace;
use edgelag_test_support::generator::{Feature, Scenarios};

const KEY: KeyId = KeyId(0);
const NANOSECOND: Duration = Duration::from_nanos(1);

/// One cache on a random walk through its inputs.
struct Walk<'a> {
    options: &'a TierSpec,
    cache: Cache<u32>,
    rng: Rng,
    now: Time,
    /// The typical time between two inputs, in nanoseconds.
    pace: u64,
    /// The fetches in progress, and when they started.
    fetches: Vec<(u32, Time)>,
    /// When each version reached the cache, by its number.
    arrivals: Vec<Time>,
}

impl Walk<'_> {
    fn decide(&self, at: Time) -> Decision<u32> {
        self.cache.decide(KEY, Demand::Any, at)
    }

    /// All decisions from now on, if nothing else happens, and when each takes effect.
    fn future(&self) -> Vec<(Time, Decision<u32>)> {
        let mut future = Vec::new();
        let mut at = self.now;
        while at != Time::NEVER {
            let decision = self.decide(at);
            assert!(decision.holds_until > at);
            future.push((at, decision));
            at = decision.holds_until;
        }
        future
    }

    fn apply(&mut self, input: Input<u32>) -> Change {
        self.cache.apply(KEY, input, self.now)
    }

    fn step(&mut self) {
        self.now = self.now + Duration::from_nanos(self.rng.random_range(0..=self.pace));
        let input = match self.rng.random_range(0..12) {
            0 => Input::Purged,
            1 => Input::Evicted,
            2 => Input::Written {
                snapshot: self.new_version(self.now),
                ttl: None,
            },
            3..7 if !self.fetches.is_empty() => Input::Fetched(self.end_fetch()),
            _ => return self.request(),
        };
        self.apply(input);
    }

    fn request(&mut self) {
        let action = self.decide(self.now).action;
        self.apply(Input::Request);

        let is_joinable = match action {
            Action::Serve(_) | Action::Join(_) => return,
            Action::ServeAndRefresh(_) => true,
            Action::Fetch { is_joinable } => is_joinable,
        };
        let fetch = self.rng.random();
        self.fetches.push((fetch, self.now));
        self.apply(Input::FetchStarted {
            joinable: is_joinable.then_some(fetch),
        });
    }

    fn end_fetch(&mut self) -> Fill<u32> {
        let (fetch, started) = self
            .fetches
            .swap_remove(self.rng.random_range(0..self.fetches.len()));
        let snapshot = if self.rng.random_bool(0.2) {
            Snapshot::failed(Failure::TimedOut, self.now)
        } else {
            self.new_version(started)
        };
        Fill {
            fetch: Some(fetch),
            snapshot,
            missing: None,
            is_awaited: self.rng.random(),
            ttl: None,
            upstream_expiry: None,
            warm_start: None,
        }
    }

    fn new_version(&mut self, read_at: Time) -> Snapshot {
        let version = Version::new(self.arrivals.len() as u32, self.rng.random_bool(0.3));
        self.arrivals.push(self.now);
        Snapshot::from_replica(version, read_at)
    }
}

/// Checks a property after each step of a walk with each tier.
#[track_caller]
fn check(property: impl Fn(&mut Walk)) {
    let scenarios = Scenarios::simultaneous_events()
        .always(Feature::Caches)
        .always(Feature::Rarities)
        .sometimes(Feature::Purges, 70)
        .allow(&[Feature::StaleIfError, Feature::LocalCaches]);

    scenarios.check(150, |sample| {
        let case = sample.case();
        let stream = RngStream::for_trial(case.seed, 0);
        let setup = Setup {
            ttl_stream: stream.substream(0),
            timer_stream: stream.substream(1),
            garbage_collection: GarbageCollection::Always,
            one_key_at_a_time: false,
        };

        for options in case.namespaces.iter().flat_map(Namespace::tiers) {
            let mut walk = Walk {
                options,
                cache: Cache::new(Arc::new(Rules::new(options)), setup),
                rng: stream.rng(),
                now: Time::ZERO,
                pace: case.duration.since(Time::ZERO).as_nanos() / 20,
                fetches: Vec::new(),
                arrivals: Vec::new(),
            };
            for _ in 0..300 {
                walk.step();
                property(&mut walk);
            }
        }
    });
}

#[test]
fn a_decision_is_constant_until_it_ends() {
    check(|walk| {
        for (from, decision) in walk.future() {
            let last = decision
                .holds_until
                .min(from + Duration::from_nanos(100 * walk.pace))
                .earlier_by(NANOSECOND);
            let between =
                from + Duration::from_nanos(walk.rng.random_range(0..=last.since(from).as_nanos()));
            assert_eq!(walk.decide(between), decision);
            assert_eq!(walk.decide(last), decision);
        }
    });
}

#[test]
fn a_passive_request_changes_nothing() {
    check(|walk| {
        if walk.decide(walk.now).is_passive {
            let before = format!("{:?}", walk.cache);
            walk.request();
            assert_eq!(format!("{:?}", walk.cache), before);
        }
    });
}

#[test]
fn no_entry_outlives_its_declared_lifetime() {
    check(|walk| {
        let lifetimes = walk.options.lifetimes();
        let age_at = |snapshot: Snapshot, at: Time| {
            at.since(walk.arrivals[snapshot.version.number() as usize])
                .min(Duration::MAX)
        };
        // The declared maximum of a random TTL is only an estimate.
        let tail = lifetimes
            .random_ttl
            .map_or(Duration::ZERO, |ttl| ttl.rare(1e9) - ttl.longest);

        for (_, decision) in walk.future() {
            if let Some(hit) = decision.action.hit() {
                assert!(age_at(hit.snapshot, decision.holds_until) <= lifetimes.max_served + tail);
            }
            if let Some(expired) = decision.on_error {
                assert!(
                    age_at(expired, decision.holds_until) <= lifetimes.max_served_on_error() + tail
                );
            }
        }
    });
}
