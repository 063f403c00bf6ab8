//! Generates random scenarios for property tests, using proptest.
//!
//! To write a test, pick a [`Scenarios`] constructor, constrain it to the property's preconditions,
//! and assert the invariant:
//!
//! ```ignore
//! Scenarios::any_policy()
//!     .policies(&[policy::strict_quorum])
//!     .allow(&[Feature::Outages, Feature::Faults])
//!     .check(150, |sample| assert_eq!(count_stale(&sample.trial().namespaces[0]).1, 0));
//! ```
//!
//! A failing scenario is shrunk and printed as TOML. See `runner` for the environment variables
//! that control the seed and case count.

mod cache;
mod client;
mod context;
pub mod fault;
mod flow;
mod namespace;
mod network;
pub mod part;
pub mod policy;
mod runner;
mod sample;
mod settings;
mod site;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use proptest::strategy::Strategy;

pub use context::Context;
use part::{SettingsStrategy, all, maybe, number, one_of, set};
use policy::PolicyStrategy;
pub use runner::seeds;
pub use sample::GeneratedScenario;

/// A group of related settings that the generator emits only when enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// Write delay distributions with an infinite mean.
    HeavyTails,

    ReadRepair,
    Hints,
    SloppyQuorums,
    AntiEntropy,
    HedgedQuorums,
    /// Quorums over a subset of replicas: either regional quorums or a replication factor below the
    /// replica count.
    PartialQuorums,
    /// Primary-to-follower propagation: log shipping, snapshots, polling, fan-out trees, and lag.
    FanOuts,
    /// Replay lag, per-replica lag, consensus lag, and uncommitted reads. These can make even a
    /// synchronous backup stale.
    ReplicaLags,
    /// Promotion of a backup to primary.
    Failover,
    /// Bounded staleness for follower reads.
    Bounds,
    /// Central stores that miss writes and are repaired later.
    StoreRepairs,
    /// Tombstone expiry, after which a replica forgets a delete.
    Tombstones,

    /// Key spaces of up to 5,000 keys, possibly all absent at first, with hot spots and shifting
    /// popularity.
    KeyPatterns,
    /// Timestamp-based conflict resolution under clock skew.
    Clocks,
    /// Mergeable values: siblings, counters, and sets.
    Merging,
    /// Updates that use compare-and-set or run at the key's owner.
    AtomicUpdates,
    WriteQuotas,
    ReadQuotas,
    /// Namespace-level timeouts.
    Timeouts,
    /// Probe and tracked-write settings.
    Visibility,
    SecondNamespace,
    /// A namespace fed by `kv`'s change stream.
    ChangeStreams,

    /// Caching, usually with an edge tier. Required by `UpperTiers`, `Purges`, `StaleIfError`, and
    /// `LocalCaches`.
    Caches,
    UpperTiers,
    Purges,
    StaleIfError,
    LocalCaches,

    /// Client groups in addition to `users`.
    MoreClients,
    /// Adds update operations, even if no operation mix includes them.
    Updates,
    /// A client group that reads multiple keys per step.
    MultiKeyReads,
    /// Multi-step flows, run by the `changes` and `visitors` client groups.
    Flows,
    Traces,
    ClosedLoops,
    Sessions,
    /// An extra session-based client group that writes a key and then reads it back.
    ReadBacks,
    /// Session tokens, carried by clients that have sessions or flows.
    Tokens,
    /// Routes reads to the primary for a while after a write. Only applies to clients that have
    /// sessions or flows.
    PrimaryAfterWrite,
    ClientTimeouts,
    HedgedRequests,
    Retries,

    /// Servers that take time to process each request.
    Servers,
    BoundedQueues,
    Bandwidth,
    /// Cache capacity limits.
    Capacity,

    Outages,
    Faults,
    /// Replica data loss during outages and faults.
    LostDisks,

    /// A catch-all for the remaining settings, needed only to compare partitioned and sequential
    /// execution.
    Rarities,
}

/// The time scale for generated durations and rates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Clock {
    /// Realistic timing: a 2 s warm-up followed by 10 s of Poisson arrivals.
    Seconds,
    /// Durations are small multiples of 1 ms or 1 ns, which forces many timestamp ties.
    Coarse,
}

/// A test-specific override applied to every generated scenario.
#[derive(Clone, Debug)]
enum Edit {
    Remove(String),
    Add(SettingsStrategy),
    AddInContext(fn(&Context) -> SettingsStrategy),
}

/// A configurable generator of random scenarios. Every scenario has a `kv` namespace and a `users`
/// client group that accesses it.
#[derive(Clone, Debug)]
pub struct Scenarios {
    clock: Clock,
    trials: RangeInclusive<usize>,
    replicas: RangeInclusive<usize>,
    policies: Vec<PolicyStrategy>,
    mixes: &'static [&'static str],
    /// Per-edge arrival rate, in operations per second. Only used with [`Clock::Seconds`].
    rates: RangeInclusive<usize>,
    /// Each feature's probability, in percent, applied at every point where the feature can appear.
    features: BTreeMap<Feature, u32>,
    /// Whether to disable random feature groups in each scenario (swarm testing).
    omits_groups: bool,
    edits: Vec<Edit>,
}

pub const READS_AND_WRITES: &str = "read = 0.7, write = 0.3";
pub const READS_AND_UPDATES: &str = "read = 0.5, update = 0.5";
pub const ALL_OPERATIONS: &str = "read = 0.6, write = 0.2, update = 0.1, delete = 0.1";

/// Operation mixes in which no write depends on a read, so writes can be simulated ahead of reads.
const MIXES_WITHOUT_UPDATES: &[&str] = &[
    "read = 0.9, write = 0.1",
    "read = 0.8, write = 0.2",
    "read = 0.7, write = 0.3",
    "read = 0.7, write = 0.2, delete = 0.1",
    "read = 0.6, write = 0.2, delete = 0.2",
    "read = 0.5, delete = 0.5",
    "read = 1",
    "write = 0.8, delete = 0.2",
    "write = 1",
];

/// Base configurations.
impl Scenarios {
    /// Generates fault-free scenarios with basic quorums or central stores, busy clients, and an
    /// arbitrary network.
    pub fn simple() -> Scenarios {
        Scenarios {
            clock: Clock::Seconds,
            trials: 2..=2,
            replicas: 1..=5,
            policies: vec![policy::quorum, policy::quorum, policy::stores],
            mixes: &[READS_AND_WRITES, ALL_OPERATIONS, "update = 1"],
            rates: 5..=60,
            features: BTreeMap::from([(Feature::HeavyTails, 15), (Feature::UpperTiers, 50)]),
            omits_groups: false,
            edits: Vec::new(),
        }
    }

    /// Generates fault-free, single-trial scenarios with any replication policy and its common
    /// options.
    pub fn any_policy() -> Scenarios {
        Scenarios::simple()
            .never(Feature::HeavyTails)
            .trials(1..=1)
            .replicas(2..=5)
            .policies(policy::ALL)
            .mixes(&[READS_AND_WRITES, ALL_OPERATIONS, READS_AND_UPDATES])
            .rates(2..=12)
            .allow(&[Feature::Hints, Feature::AntiEntropy, Feature::HedgedQuorums])
            .sometimes(Feature::ReadRepair, 70)
            .sometimes(Feature::FanOuts, 90)
            .sometimes(Feature::ReplicaLags, 40)
            .sometimes(Feature::Bounds, 30)
            .sometimes(Feature::StoreRepairs, 80)
    }

    /// Generates workloads with 99% reads, where sampling skips most of the work. See
    /// [`GeneratedScenario::sampled`].
    pub fn read_heavy() -> Scenarios {
        Scenarios::any_policy()
            .mixes(&[
                "read = 0.99, write = 0.01",
                "read = 0.99, write = 0.005, update = 0.003, delete = 0.002",
            ])
            .rates(300..=800)
            .replace("duration", one_of(["12s", "40s"]))
            .sometimes(Feature::Caches, 80)
            .allow(&[
                Feature::UpperTiers,
                Feature::Purges,
                Feature::StaleIfError,
                Feature::KeyPatterns,
                Feature::Retries,
            ])
            .sometimes(Feature::LocalCaches, 20)
            .sometimes(Feature::MoreClients, 20)
            .sometimes(Feature::ChangeStreams, 15)
            .sometimes(Feature::Faults, 30)
            .sometimes(Feature::Outages, 15)
            .sometimes(Feature::Clocks, 10)
            .sometimes(Feature::AtomicUpdates, 10)
            .sometimes(Feature::WriteQuotas, 10)
            .sometimes(Feature::Timeouts, 20)
            .sometimes(Feature::ClientTimeouts, 10)
            .sometimes(Feature::HedgedRequests, 10)
            .sometimes(Feature::Capacity, 10)
    }

    /// Generates scenarios with any policy and cache on a coarse clock, so many events share a
    /// timestamp. The scenarios are fault-free, and writes never depend on reads.
    pub fn simultaneous_events() -> Scenarios {
        let coarse = Scenarios {
            clock: Clock::Coarse,
            ..Scenarios::any_policy()
        };
        coarse
            .trials(1..=2)
            .replicas(1..=5)
            .mixes(MIXES_WITHOUT_UPDATES)
            .never(Feature::ReadRepair)
            .allow(&[Feature::Tombstones, Feature::KeyPatterns])
            .sometimes(Feature::Hints, 30)
            .sometimes(Feature::AntiEntropy, 25)
            .sometimes(Feature::HedgedQuorums, 25)
            .sometimes(Feature::PartialQuorums, 40)
            .sometimes(Feature::Failover, 35)
            .sometimes(Feature::Bounds, 20)
            .sometimes(Feature::Visibility, 90)
            .sometimes(Feature::SecondNamespace, 20)
            .sometimes(Feature::Caches, 80)
            .sometimes(Feature::UpperTiers, 40)
            .sometimes(Feature::Purges, 35)
            .sometimes(Feature::MoreClients, 65)
    }

    /// Generates coarse-clock scenarios that together cover every setting a trial uses.
    ///
    /// Each scenario disables whole feature groups at random (swarm testing). Otherwise, most
    /// scenarios would include a feature that prevents partitioning, which would mask every bug in
    /// partitioned execution.
    pub fn all_settings() -> Scenarios {
        let grouped = Scenarios {
            omits_groups: true,
            ..Scenarios::simultaneous_events()
        };
        grouped
            .replicas(2..=4)
            .policies(
                &[
                    &[policy::single as PolicyStrategy, policy::single_per_key],
                    policy::ALL,
                ]
                .concat(),
            )
            .always(Feature::Rarities)
            .allow(&[Feature::Tokens, Feature::StaleIfError, Feature::LostDisks])
            .sometimes(Feature::ReadRepair, 40)
            .sometimes(Feature::SloppyQuorums, 70)
            .sometimes(Feature::Clocks, 12)
            .sometimes(Feature::Merging, 15)
            .sometimes(Feature::AtomicUpdates, 12)
            .sometimes(Feature::WriteQuotas, 10)
            .sometimes(Feature::ReadQuotas, 10)
            .sometimes(Feature::Timeouts, 20)
            .sometimes(Feature::SecondNamespace, 33)
            .sometimes(Feature::ChangeStreams, 25)
            .sometimes(Feature::Caches, 55)
            .sometimes(Feature::LocalCaches, 20)
            .sometimes(Feature::MoreClients, 50)
            .sometimes(Feature::Updates, 22)
            .sometimes(Feature::MultiKeyReads, 15)
            .sometimes(Feature::Traces, 20)
            .sometimes(Feature::ClosedLoops, 10)
            .sometimes(Feature::Sessions, 40)
            .sometimes(Feature::ReadBacks, 10)
            .sometimes(Feature::PrimaryAfterWrite, 40)
            .sometimes(Feature::ClientTimeouts, 8)
            .sometimes(Feature::HedgedRequests, 8)
            .sometimes(Feature::Retries, 20)
            .sometimes(Feature::Servers, 21)
            .sometimes(Feature::BoundedQueues, 20)
            .sometimes(Feature::Bandwidth, 6)
            .sometimes(Feature::Capacity, 18)
            .sometimes(Feature::Outages, 25)
            .sometimes(Feature::Faults, 95)
    }
}

/// Builder methods.
impl Scenarios {
    pub fn trials(mut self, trials: RangeInclusive<usize>) -> Scenarios {
        self.trials = trials;
        self
    }

    pub fn replicas(mut self, replicas: RangeInclusive<usize>) -> Scenarios {
        self.replicas = replicas;
        self
    }

    /// Sets the replication policies that each namespace draws from.
    pub fn policies(mut self, policies: &[PolicyStrategy]) -> Scenarios {
        self.policies = policies.to_vec();
        self
    }

    /// Sets the operation mixes that each client group draws from.
    pub fn mixes(mut self, mixes: &'static [&'static str]) -> Scenarios {
        self.mixes = mixes;
        self
    }

    /// Sets the range for each client group's per-edge arrival rate, in operations per second.
    pub fn rates(mut self, rates: RangeInclusive<usize>) -> Scenarios {
        self.rates = rates;
        self
    }

    /// Enables each of `features` with 50% probability.
    pub fn allow(mut self, features: &[Feature]) -> Scenarios {
        for &feature in features {
            self = self.sometimes(feature, 50);
        }
        self
    }

    pub fn sometimes(mut self, feature: Feature, percent: u32) -> Scenarios {
        self.features.insert(feature, percent);
        self
    }

    /// Enables `feature` wherever it can appear. Shrinking never removes the feature, so a test can
    /// rely on it.
    pub fn always(self, feature: Feature) -> Scenarios {
        self.sometimes(feature, 100)
    }

    pub fn never(mut self, feature: Feature) -> Scenarios {
        self.features.remove(&feature);
        self
    }

    /// Enables client timeouts, hedged requests, and retries, each with high probability.
    pub fn with_impatient_clients(self) -> Scenarios {
        self.sometimes(Feature::ClientTimeouts, 65)
            .sometimes(Feature::HedgedRequests, 75)
            .sometimes(Feature::Retries, 65)
    }

    /// Adds `settings` to every scenario, overriding any with the same key.
    pub fn with(mut self, settings: SettingsStrategy) -> Scenarios {
        self.edits.push(Edit::Add(settings));
        self
    }

    /// Adds settings like [`Scenarios::with`], but builds them from the context so they can refer
    /// to replicas or edges.
    pub fn with_in_context(mut self, build: fn(&Context) -> SettingsStrategy) -> Scenarios {
        self.edits.push(Edit::AddInContext(build));
        self
    }

    /// Removes the setting or table at `key` from every scenario.
    pub fn without(mut self, key: &str) -> Scenarios {
        self.edits.push(Edit::Remove(key.to_owned()));
        self
    }

    /// Replaces the setting or entire table at `key` with `value`.
    pub fn replace(self, key: &str, value: impl Into<SettingsStrategy>) -> Scenarios {
        self.without(key).with(set(key, value))
    }

    /// Makes `users` start an operation every 100 ms with a random phase, for exactly 100
    /// operations per edge after warm-up. See [`GeneratedScenario::regular_operations`].
    pub fn with_regular_arrivals(self) -> Scenarios {
        self.replace("client.users.arrivals", set("every", "100ms"))
    }
}

impl Scenarios {
    /// Runs `property` on `cases` valid scenarios. Returns the number of scenarios tested, since
    /// `PROPTEST_CASES` can override `cases`.
    ///
    /// # Panics
    /// Panics with the shrunk scenario if `property` panics. Also panics if too many generated
    /// scenarios are invalid.
    #[track_caller]
    pub fn check(&self, cases: usize, mut property: impl FnMut(&GeneratedScenario)) -> usize {
        runner::check(&self.strategy(), cases, &mut property)
    }

    /// Draws the first `count` scenarios that [`Scenarios::check`] tests by default. Ignores
    /// `PROPTEST_RNG_SEED`.
    pub fn draw(&self, count: usize) -> impl Iterator<Item = GeneratedScenario> + use<> {
        runner::draw(self.strategy()).take(count)
    }

    fn strategy(&self) -> impl Strategy<Value = GeneratedScenario> + use<> {
        let scenarios = self.clone();
        Context::strategy(self).prop_flat_map(move |context| {
            let settings = scenarios.apply_edits(scenarios.settings(&context), &context);
            (settings.into_strategy(), client::trace_file(&context))
                .prop_map(|(settings, trace)| GeneratedScenario::new(settings, trace))
        })
    }

    fn settings(&self, context: &Context) -> SettingsStrategy {
        all([
            set("trials", number(self.trials.clone())),
            duration(context),
            set("locations.edges", context.first_edges()),
            set("network", network::network(context)),
            namespace::namespaces(self, context),
            site::sites(context),
            context.feature(Feature::Faults, fault::faults(context)),
            context.rarity(15, set("traffic", one_of(["0.5x", "2x"]))),
            context.rarity(20, set("peak.rush", client::peak(context))),
            // Shrink the seed last: changing it can mask the failure and keep the other settings
            // from shrinking.
            set("seed", number(0..=1_000_000)),
        ])
    }

    fn apply_edits(&self, mut settings: SettingsStrategy, context: &Context) -> SettingsStrategy {
        for edit in &self.edits {
            settings = match edit {
                Edit::Remove(key) => settings.without(key),
                Edit::Add(part) => settings.overridden_by(part.clone()),
                Edit::AddInContext(part) => settings.overridden_by(part(context)),
            };
        }
        settings
    }
}

fn duration(context: &Context) -> SettingsStrategy {
    match context.clock {
        Clock::Seconds => all([set("warmup", "2s"), set("duration", "12s")]),
        Clock::Coarse => all([
            maybe(30, set("warmup", context.ticks(&[20, 40]))),
            set("duration", context.ticks(&[100, 300, 300, 600, 600])),
            context.rarity(50, set("start", one_of(["cold", "stationary"]))),
        ]),
    }
}

/// Shrinking should remove the settings that are irrelevant to the failure and simplify the rest.
#[test]
#[ignore = "slow"]
fn failing_property_shrinks_to_small_scenario() {
    let false_property = || {
        Scenarios::any_policy()
            .allow(&[Feature::Caches, Feature::Outages, Feature::Faults])
            .with_impatient_clients()
            .check(100, |sample| {
                let has_stale_read = sample.trial().namespaces[0].stale_by.count() > 0;
                assert!(!(has_stale_read && sample.has("namespace.kv.cache")));
            });
    };
    let panic = std::panic::catch_unwind(false_property).expect_err("caches serve stale values");
    let message: &String = panic.downcast_ref().expect("the message is formatted");
    println!("{message}");

    let printed = message.split("\n\n").nth(1).expect("it has a scenario");
    let scenario = crate::lab::load(printed);
    assert!(scenario.cases[0].namespaces[0].edge.is_some(), "{printed}");
    assert!(printed.lines().count() < 25, "{printed}");
}
