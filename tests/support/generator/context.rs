//! Keeps a generated scenario consistent by choosing its locations, features, and time scale up
//! front.
//!
//! Strategies specify times in ticks: 20 ms under [`Clock::Seconds`], and 1 ms or 1 ns under
//! [`Clock::Coarse`]. By default, a trial lasts at most 600 ticks.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use proptest::bool::weighted;
use proptest::sample::select;
use proptest::strategy::{Just, Strategy};

use super::part::{SettingsStrategy, all, array, fields, maybe, nothing, one_of, set, values};
use super::{Clock, Feature, Scenarios};

pub(super) const CITIES: [&str; 9] = [
    "FRA", "IAD", "SIN", "GRU", "SYD", "JNB", "NRT", "SJC", "LHR",
];

const MILLISECOND: u64 = 1_000_000;

/// A tick count that outlasts a default-length trial. Equals 20 s under [`Clock::Seconds`].
pub(super) const FOREVER: u64 = 1_000;

const FAULTS: &[Feature] = &[Feature::Outages, Feature::Faults, Feature::StaleIfError];

/// Features that usually prevent partitioned execution from splitting a trial.
const PARTITION_BLOCKERS: &[Feature] = &[
    Feature::HedgedQuorums,
    Feature::Bounds,
    Feature::Merging,
    Feature::ReadQuotas,
    Feature::Bandwidth,
];

/// Features that create dependencies between reads and writes.
const READ_WRITE_COUPLING: &[Feature] = &[
    Feature::ReadRepair,
    Feature::SloppyQuorums,
    Feature::Clocks,
    Feature::AtomicUpdates,
    Feature::WriteQuotas,
    Feature::Timeouts,
    Feature::Updates,
    Feature::Retries,
];

/// Features that create dependencies between keys.
const KEY_COUPLING: &[Feature] = &[Feature::LocalCaches, Feature::Traces, Feature::Capacity];

const READ_WRITE_AND_KEY_COUPLING: &[Feature] = &[
    Feature::ChangeStreams,
    Feature::MultiKeyReads,
    Feature::ClosedLoops,
    Feature::Sessions,
    Feature::ReadBacks,
    Feature::ClientTimeouts,
    Feature::HedgedRequests,
    Feature::Servers,
];

#[derive(Clone, Debug)]
pub struct Context {
    pub(super) clock: Clock,
    tick_nanos: u64,
    pub(super) has_random_delays: bool,
    features: BTreeMap<Feature, u32>,
    /// Every location that settings can refer to, shuffled.
    pub(super) cities: Vec<&'static str>,
    /// Four candidate edge locations. The scenario uses a non-empty prefix of this list.
    pub edges: Vec<&'static str>,
    pub replicas: Vec<&'static str>,
}

impl Context {
    /// Generates a context. Only the replica count shrinks, because every change to the context
    /// regenerates all settings.
    pub(super) fn strategy(scenarios: &Scenarios) -> impl Strategy<Value = Context> + use<> {
        let clock = scenarios.clock;
        let (tick_nanos, has_random_delays) = match clock {
            Clock::Seconds => (select(&[20 * MILLISECOND]), weighted(1.0)),
            Clock::Coarse => (select(&[1, MILLISECOND]), weighted(0.6)),
        };
        let fixed = (
            tick_nanos,
            has_random_delays,
            features(scenarios),
            locations(*scenarios.replicas.end()),
        );

        (fixed.no_shrink(), scenarios.replicas.clone()).prop_map(move |(fixed, replica_count)| {
            let (tick_nanos, has_random_delays, features, [cities, edges, replicas]) = fixed;
            Context {
                clock,
                tick_nanos,
                has_random_delays,
                features,
                cities,
                edges: edges[..4].to_vec(),
                replicas: replicas[..replica_count].to_vec(),
            }
        })
    }

    /// Returns the context for a second namespace, with the same replica count but independently
    /// chosen locations.
    pub(super) fn with_other_replicas(&self) -> Context {
        Context {
            replicas: self.cities[..self.replicas.len()].to_vec(),
            ..self.clone()
        }
    }
}

/// Generates three shuffles of one city pool. A small pool makes replicas, edges, and faults likely
/// to share a location.
fn locations(max_replicas: usize) -> impl Strategy<Value = [Vec<&'static str>; 3]> {
    let counts = select(vec![max_replicas.max(5), CITIES.len()]);
    let shuffled = Just(CITIES.to_vec()).prop_shuffle();
    (shuffled, counts).prop_ind_flat_map(|(cities, count)| {
        proptest::array::uniform3(Just(cities[..count].to_vec()).prop_shuffle())
    })
}

/// Generates one scenario's feature probabilities, dropping random feature groups if `omits_groups`
/// is set.
fn features(scenarios: &Scenarios) -> impl Strategy<Value = BTreeMap<Feature, u32>> + use<> {
    let allowed = scenarios.features.clone();
    let omits_groups = scenarios.omits_groups;
    let groups = (weighted(0.75), weighted(0.67), weighted(0.5), weighted(0.5));

    groups.prop_map(
        move |(couples_ops, couples_keys, has_faults, has_blockers)| {
            let mut features = allowed.clone();
            for (group, is_present) in [
                (READ_WRITE_COUPLING, couples_ops),
                (KEY_COUPLING, couples_keys),
                (READ_WRITE_AND_KEY_COUPLING, couples_ops && couples_keys),
                (FAULTS, couples_ops && has_faults),
                (
                    PARTITION_BLOCKERS,
                    couples_ops && couples_keys && has_blockers,
                ),
            ] {
                if omits_groups && !is_present {
                    features.retain(|feature, _| !group.contains(feature));
                }
            }

            features
        },
    )
}

/// Feature selection.
impl Context {
    pub(super) fn percent(&self, feature: Feature) -> u32 {
        self.features.get(&feature).copied().unwrap_or(0)
    }

    pub(super) fn allows(&self, feature: Feature) -> bool {
        self.percent(feature) > 0
    }

    /// Includes `settings` with the probability configured for `feature`.
    pub(super) fn feature(&self, feature: Feature, settings: SettingsStrategy) -> SettingsStrategy {
        match self.percent(feature) {
            0 => nothing(),
            100 => settings,
            percent => maybe(percent, settings),
        }
    }

    /// Includes `settings` with probability `percent` / 100, provided [`Feature::Rarities`] is
    /// enabled.
    pub(super) fn rarity(&self, percent: u32, settings: SettingsStrategy) -> SettingsStrategy {
        self.feature(Feature::Rarities, maybe(percent, settings))
    }
}

/// Location strategies.
impl Context {
    pub(super) fn city(&self) -> SettingsStrategy {
        values(select(self.cities.clone()))
    }

    /// Generates a list of one to three cities.
    pub(super) fn some_cities(&self) -> SettingsStrategy {
        values(proptest::sample::subsequence(self.cities.clone(), 1..=3))
    }

    pub fn replica(&self) -> SettingsStrategy {
        values(select(self.replicas.clone()))
    }

    /// Generates a list of the first one to four `edges` (three on average).
    pub(super) fn first_edges(&self) -> SettingsStrategy {
        let edges = self.edges.clone();
        values(select(&[1, 2, 3, 3, 3, 4, 4, 4]).prop_map(move |count| edges[..count].to_vec()))
    }
}

/// Time and rate strategies.
impl Context {
    /// Returns whether the time scale is comparable to real intercity latencies.
    pub(super) fn fits_geography(&self) -> bool {
        self.tick_nanos >= MILLISECOND
    }

    /// Returns the unit suffix for this time scale.
    pub(super) fn unit(&self) -> &'static str {
        if self.fits_geography() { "ms" } else { "ns" }
    }

    /// Formats `ticks` as a scenario duration, such as `40ms`.
    pub(super) fn time(&self, ticks: u64) -> String {
        format_time(ticks * self.tick_nanos)
    }

    /// Picks a duration from `alternatives`, given in ticks.
    pub(super) fn ticks(&self, alternatives: &'static [u64]) -> SettingsStrategy {
        let tick_nanos = self.tick_nanos;
        values(select(alternatives).prop_map(move |ticks| format_time(ticks * tick_nanos)))
    }

    /// Picks a duration from `range`, given in ticks.
    pub(super) fn ticks_in(&self, range: RangeInclusive<u64>) -> SettingsStrategy {
        let tick_nanos = self.tick_nanos;
        values(range.prop_map(move |ticks| format_time(ticks * tick_nanos)))
    }

    pub(super) fn short(&self) -> SettingsStrategy {
        self.ticks(&[0, 1, 2, 3, 5, 10])
    }

    pub(super) fn medium(&self) -> SettingsStrategy {
        self.ticks(&[4, 7, 10, 15, 20, 30])
    }

    pub(super) fn long(&self) -> SettingsStrategy {
        self.ticks(&[40, 50, 60, 100, 200])
    }

    pub(super) fn medium_or_long(&self) -> SettingsStrategy {
        one_of([self.medium(), self.long()])
    }

    /// Picks a rate from `alternatives`, given in events per 1,000 ticks.
    pub(super) fn rate(&self, alternatives: &'static [u64]) -> SettingsStrategy {
        let tick_nanos = self.tick_nanos as f64;
        values(select(alternatives).prop_map(move |rate| {
            let per_second = rate as f64 * 1e6 / tick_nanos;
            format!("{per_second}/s")
        }))
    }

    /// Generates a delay distribution whose values are mostly short or medium.
    pub(super) fn delay(&self) -> SettingsStrategy {
        if !self.has_random_delays {
            return one_of([self.short(), self.medium()]);
        }
        one_of([
            self.short(),
            self.medium(),
            set("exponential.mean", self.medium()),
            uniform_up_to(self.medium()),
            all([
                set("lognormal.median", self.time(3)),
                set("lognormal.sigma", 1.0),
            ]),
            self.unusual_delay(),
        ])
    }

    fn unusual_delay(&self) -> SettingsStrategy {
        let mixture = array([
            all([set("weight", 3), set("of", self.short())]),
            all([set("weight", 1), set("of", self.long())]),
        ]);
        let quantiles = array([
            all([set("at", 0), set("value", self.time(1))]),
            all([set("at", 0.9), set("value", self.time(5))]),
            all([set("at", 1), set("value", self.long())]),
        ]);
        one_of([
            all([
                set("normal.mean", self.medium()),
                set("normal.sd", self.short()),
            ]),
            all([set("gamma.shape", 2), set("gamma.mean", self.medium())]),
            all([set("weibull.shape", 2), set("weibull.scale", self.medium())]),
            all([set("pareto.shape", 3), set("pareto.min", self.time(1))]),
            all([
                set("shifted.by", self.short()),
                set("shifted.rest.constant", self.short()),
            ]),
            set("mixture", mixture),
            set("quantiles", quantiles),
        ])
    }

    /// Generates a distribution of medium to long durations, such as TTLs.
    pub(super) fn lifetime(&self) -> SettingsStrategy {
        if !self.has_random_delays {
            return self.medium_or_long();
        }
        one_of([
            self.medium(),
            self.long(),
            set("exponential.mean", self.medium_or_long()),
        ])
    }
}

pub(super) fn uniform_up_to(max: SettingsStrategy) -> SettingsStrategy {
    set("uniform", all([fields("min = '0s'"), set("max", max)]))
}

fn format_time(nanos: u64) -> String {
    if nanos.is_multiple_of(MILLISECOND) {
        format!("{}ms", nanos / MILLISECOND)
    } else {
        format!("{nanos}ns")
    }
}
