//! Property tests for the cache invariants that fast paths, observers, and staleness bounds depend
//! on. Each test feeds random inputs to randomly configured caches.

use std::sync::Arc;

use rand::RngExt;

use edgelag_base::{Duration, Failure, GarbageCollection, KeyId, Rng, RngStream, Time, Version};
use edgelag_model::cache::{
    Cache, CacheAction, CacheChange, CacheDecision, CacheInput, CacheSetup, Fill, LookupMode,
    ReadResponse, TierRules, TierSpec,
};
use edgelag_model::case::Namespace;
use edgelag_test_support::generator::{Feature, Scenarios};

const KEY: KeyId = KeyId(0);
const NANOSECOND: Duration = Duration::from_nanos(1);

/// Drives a single cache with a random input sequence.
struct Walk<'a> {
    options: &'a TierSpec,
    cache: Cache<u32>,
    rng: Rng,
    now: Time,
    /// Maximum gap between inputs, in nanoseconds.
    max_gap: u64,
    /// ID and start time of each in-flight fetch.
    fetches: Vec<(u32, Time)>,
    /// Time at which each version reached the cache, indexed by version number.
    arrivals: Vec<Time>,
}

impl Walk<'_> {
    fn decide(&self, at: Time) -> CacheDecision<u32> {
        self.cache.decide(KEY, LookupMode::Any, at)
    }

    /// Lists how the cache would handle a read from now on, given no further input, as
    /// `(start time, decision)` pairs.
    fn future_decisions(&self) -> Vec<(Time, CacheDecision<u32>)> {
        let mut decisions = Vec::new();
        let mut at = self.now;
        while at != Time::NEVER {
            let decision = self.decide(at);
            assert!(decision.holds_until > at);
            decisions.push((at, decision));
            at = decision.holds_until;
        }
        decisions
    }

    fn apply(&mut self, input: CacheInput<u32>) -> CacheChange {
        self.cache.apply(KEY, input, self.now)
    }

    fn step(&mut self) {
        self.now = self.now + Duration::from_nanos(self.rng.random_range(0..=self.max_gap));
        let input = match self.rng.random_range(0..12) {
            0 => CacheInput::Purged(None),
            1 => CacheInput::Evicted,
            2 => CacheInput::Written {
                response: self.new_version(self.now),
                ttl: None,
            },
            3..7 if !self.fetches.is_empty() => CacheInput::Fetched(self.complete_fetch()),
            _ => return self.request(),
        };
        self.apply(input);
    }

    fn request(&mut self) {
        let action = self.decide(self.now).action;
        self.apply(CacheInput::Request);

        let is_joinable = match action {
            CacheAction::Serve(_) | CacheAction::Join(_) => return,
            CacheAction::ServeAndRefresh(_) => true,
            CacheAction::Fetch { is_joinable } => is_joinable,
        };
        let fetch = self.rng.random();
        self.fetches.push((fetch, self.now));
        self.apply(CacheInput::FetchStarted {
            joinable: is_joinable.then_some(fetch),
        });
    }

    fn complete_fetch(&mut self) -> Fill<u32> {
        let (fetch, started_at) = self
            .fetches
            .swap_remove(self.rng.random_range(0..self.fetches.len()));
        let snapshot = if self.rng.random_bool(0.2) {
            ReadResponse::failed(Failure::TimedOut, self.now)
        } else {
            self.new_version(started_at)
        };
        Fill {
            fetch: Some(fetch),
            response: snapshot,
            missing_name: None,
            has_waiters: self.rng.random(),
            ttl: None,
            upstream_expiry: None,
            warm_start: None,
        }
    }

    fn new_version(&mut self, read_at: Time) -> ReadResponse {
        let version = Version::new(self.arrivals.len() as u32, self.rng.random_bool(0.3));
        self.arrivals.push(self.now);
        ReadResponse::from_replica(version, read_at)
    }
}

/// Runs a random walk on every tier of each generated scenario, checking `property` after each
/// step.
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
        let setup = CacheSetup {
            ttl_stream: stream.substream(0),
            timer_stream: stream.substream(1),
            garbage_collection: GarbageCollection::Always,
            one_key_at_a_time: false,
        };

        for options in case.namespaces.iter().flat_map(Namespace::tiers) {
            let mut walk = Walk {
                options,
                cache: Cache::new(Arc::new(TierRules::new(options)), setup),
                rng: stream.rng(),
                now: Time::ZERO,
                max_gap: case.plan.duration.since(Time::ZERO).as_nanos() / 20,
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
#[ignore = "slow"]
fn decision_is_constant_until_expiry() {
    check(|walk| {
        for (from, decision) in walk.future_decisions() {
            let last = decision
                .holds_until
                .min(from + Duration::from_nanos(100 * walk.max_gap))
                .earlier_by(NANOSECOND);
            let between =
                from + Duration::from_nanos(walk.rng.random_range(0..=last.since(from).as_nanos()));
            assert_eq!(walk.decide(between), decision);
            assert_eq!(walk.decide(last), decision);
        }
    });
}

#[test]
#[ignore = "slow"]
fn passive_request_leaves_cache_unchanged() {
    check(|walk| {
        if walk.decide(walk.now).is_passive {
            let before = format!("{:?}", walk.cache);
            walk.request();
            assert_eq!(format!("{:?}", walk.cache), before);
        }
    });
}

#[test]
#[ignore = "slow"]
fn no_entry_outlives_its_declared_lifetime() {
    check(|walk| {
        let lifetimes = walk.options.lifetimes();
        let age_at = |response: ReadResponse, at: Time| {
            at.since(walk.arrivals[response.version.number() as usize])
                .min(Duration::MAX)
        };
        // A random TTL can exceed its declared maximum, which is an estimate, so allow for the
        // tail.
        let tail = lifetimes
            .random_ttl
            .map_or(Duration::ZERO, |ttl| ttl.tail_bound(1e9) - ttl.longest);

        for (_, decision) in walk.future_decisions() {
            if let Some(hit) = decision.action.hit() {
                assert!(age_at(hit.response, decision.holds_until) <= lifetimes.max_served + tail);
            }
            if let Some(expired) = decision.on_error {
                assert!(
                    age_at(expired, decision.holds_until) <= lifetimes.max_served_on_error() + tail
                );
            }
        }
    });
}
