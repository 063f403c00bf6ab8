//! The generator of random scenarios, built on proptest.
//!
//! A property starts from a preset of [`Scenarios`], narrows it to its preconditions, and asserts
//! what must hold:
//!
//! ```ignore
//! Scenarios::any_policy()
//!     .policies(&[policy::strict_quorum])
//!     .allow(&[Feature::Outages, Feature::Faults])
//!     .check(150, |sample| assert_eq!(count_stale(&sample.trial().namespaces[0]).1, 0));
//! ```
//!
//! If the property fails, the scenario shrinks and is printed as TOML. `runner` lists the
//! environment variables for other seeds and more cases.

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
pub use sample::GeneratedScenario;

/// A group of settings that scenarios have only if the property allows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// Delays of writes whose mean is infinite.
    HeavyTails,

    ReadRepair,
    Hints,
    SloppyQuorums,
    AntiEntropy,
    HedgedQuorums,
    /// Quorums among some of the replicas: fewer copies than replicas, or regions.
    PartialQuorums,
    /// Logs, snapshots, polling, trees and lags between primaries and their followers.
    FanOuts,
    /// Replay lags, lags of single replicas and of consensus, and uncommitted reads. With them, a
    /// synchronous backup can be stale.
    ReplicaLags,
    /// Backups that become the primary.
    Failover,
    /// Bounds on the staleness of followers.
    Bounds,
    /// Central stores that miss writes and are repaired.
    StoreRepairs,
    /// Replicas that forget deletes.
    Tombstones,

    /// Up to 5,000 keys, none of which may exist, with hot spots and changing popularity.
    KeyPatterns,
    /// Conflicts that skewed clocks decide.
    Clocks,
    /// Siblings, counters and sets.
    Merging,
    /// Compare-and-set, and updates at the owner.
    AtomicUpdates,
    WriteQuotas,
    ReadQuotas,
    /// A timeout of the namespace.
    Timeouts,
    /// Settings of probes and followed writes.
    Visibility,
    SecondNamespace,
    /// A namespace that receives the changes of `kv`.
    ChangeStreams,

    /// An edge tier. The features up to `LocalCaches` need it.
    Caches,
    UpperTiers,
    Purges,
    StaleIfError,
    LocalCaches,

    /// Further populations of clients beside `users`.
    MoreClients,
    /// Updates, whatever the property's mixes are.
    Updates,
    /// Reads of several keys.
    MultiKeyReads,
    /// The clients `changes` and `visitors`, who take several steps.
    Flows,
    Traces,
    ClosedLoops,
    Sessions,
    /// Further clients with sessions, whose flows write a key and read it back.
    ReadBacks,
    /// Clients with sessions or steps carry them.
    Tokens,
    /// It needs `Sessions`.
    PrimaryAfterWrite,
    ClientTimeouts,
    HedgedRequests,
    Retries,

    /// Servers with service times.
    Servers,
    BoundedQueues,
    Bandwidth,
    /// Caches of limited capacity.
    Capacity,

    Outages,
    Faults,
    /// Outages and faults in which replicas lose their data.
    LostDisks,

    /// All other settings. Only the comparison of the executions needs them.
    Rarities,
}

/// The scale of all times and rates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Clock {
    /// Realistic times: a warm-up of 2 s, then 10 s with Poisson arrivals.
    Seconds,
    /// All times are a few milliseconds or nanoseconds, so that many events coincide.
    Coarse,
}

/// A change that a property makes to each scenario.
#[derive(Clone, Debug)]
enum Edit {
    Remove(String),
    Add(SettingsStrategy),
    AddInContext(fn(&Context) -> SettingsStrategy),
}

/// A set of scenarios. Each has a namespace `kv`, and clients `users` of it.
#[derive(Clone, Debug)]
pub struct Scenarios {
    clock: Clock,
    trials: RangeInclusive<usize>,
    replicas: RangeInclusive<usize>,
    policies: Vec<PolicyStrategy>,
    mixes: &'static [&'static str],
    /// Operations per second at each edge, with [`Clock::Seconds`].
    rates: RangeInclusive<usize>,
    /// The probability of each feature in percent, wherever it can occur.
    features: BTreeMap<Feature, u32>,
    /// Whether each scenario lacks random groups of the features.
    omits_groups: bool,
    edits: Vec<Edit>,
}

pub const READS_AND_WRITES: &str = "read = 0.7, write = 0.3";
pub const READS_AND_UPDATES: &str = "read = 0.5, update = 0.5";
pub const ALL_OPERATIONS: &str = "read = 0.6, write = 0.2, update = 0.1, delete = 0.1";

/// Without updates, writes can be simulated before reads.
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

/// The presets.
impl Scenarios {
    /// Plain quorums and central stores with busy clients, on any network. Nothing fails.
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

    /// One trial of any replication policy, with the options that keep its guarantees. Nothing
    /// fails.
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

    /// Many reads and few writes, of which a small sample saves most: see [`GeneratedScenario::sampled`].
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

    /// Any policy and any cache, with times so coarse that many events coincide. Nothing fails, and
    /// writes do not depend on reads.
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

    /// Every setting that a trial reads, with coarse times.
    ///
    /// A single obstacle to the direct execution hides all its errors. So each scenario lacks
    /// whole groups of features.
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

/// Narrowing and widening.
impl Scenarios {
    pub fn trials(mut self, trials: RangeInclusive<usize>) -> Scenarios {
        self.trials = trials;
        self
    }

    pub fn replicas(mut self, replicas: RangeInclusive<usize>) -> Scenarios {
        self.replicas = replicas;
        self
    }

    /// Each namespace has one of these policies.
    pub fn policies(mut self, policies: &[PolicyStrategy]) -> Scenarios {
        self.policies = policies.to_vec();
        self
    }

    /// Each population of clients has one of these mixes of operations.
    pub fn mixes(mut self, mixes: &'static [&'static str]) -> Scenarios {
        self.mixes = mixes;
        self
    }

    /// Operations per second of each population at each edge.
    pub fn rates(mut self, rates: RangeInclusive<usize>) -> Scenarios {
        self.rates = rates;
        self
    }

    /// Each of these features occurs in half of the scenarios.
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

    /// The feature is a precondition: shrinking keeps it.
    pub fn always(self, feature: Feature) -> Scenarios {
        self.sometimes(feature, 100)
    }

    pub fn never(mut self, feature: Feature) -> Scenarios {
        self.features.remove(&feature);
        self
    }

    /// Clients may time out, hedge their requests and retry.
    pub fn with_impatient_clients(self) -> Scenarios {
        self.sometimes(Feature::ClientTimeouts, 65)
            .sometimes(Feature::HedgedRequests, 75)
            .sometimes(Feature::Retries, 65)
    }

    /// Adds settings, which replace those with the same keys.
    pub fn with(mut self, settings: SettingsStrategy) -> Scenarios {
        self.edits.push(Edit::Add(settings));
        self
    }

    /// As [`Scenarios::with`], for settings that name replicas or edges.
    pub fn with_in_context(mut self, build: fn(&Context) -> SettingsStrategy) -> Scenarios {
        self.edits.push(Edit::AddInContext(build));
        self
    }

    /// Removes a setting or a whole table.
    pub fn without(mut self, key: &str) -> Scenarios {
        self.edits.push(Edit::Remove(key.to_owned()));
        self
    }

    /// Replaces a setting or a whole table.
    pub fn replace(self, key: &str, value: impl Into<SettingsStrategy>) -> Scenarios {
        self.without(key).with(set(key, value))
    }

    /// The `users` at each edge begin an operation every 100 ms, with a random phase: exactly 100
    /// after the warm-up. See [`GeneratedScenario::regular_operations`].
    pub fn with_regular_arrivals(self) -> Scenarios {
        self.replace("client.users.arrivals", set("every", "100ms"))
    }
}

impl Scenarios {
    /// Calls `property` with `cases` valid scenarios, and returns their number, which the
    /// environment may have changed.
    ///
    /// # Panics
    ///
    /// With a shrunk scenario if `property` panics, and if too many scenarios are invalid.
    #[track_caller]
    pub fn check(&self, cases: usize, mut property: impl FnMut(&GeneratedScenario)) -> usize {
        runner::check(&self.strategy(), cases, &mut property)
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
            // Last, because another seed may hide a failure that all else could shrink with.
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

/// Shrinking drops the settings that a failure does not need, and makes the others simple.
#[test]
fn failing_property_shrinks_to_small_scenario() {
    let false_property = || {
        Scenarios::any_policy()
            .allow(&[Feature::Caches, Feature::Outages, Feature::Faults])
            .with_impatient_clients()
            .check(100, |sample| {
                let has_stale_read = sample.trial().namespaces[0].overdue.count() > 0;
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
