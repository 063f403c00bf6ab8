//! Which assumed values of a preset decide a figure.
//!
//! No trial is repeated with other values. An assumed time decides a figure if it lies on the way
//! that the figure measures, and has about its size. An assumed price decides the bill if its item
//! is a large part of it.

use itertools::Itertools;

use edgelag_base::dist::Dist;
use edgelag_base::{Failure, Probability, Span};
use edgelag_model::case::{Case, Figure, Flow, Measure, Selection, Stat};
use edgelag_model::price::CostItem;
use edgelag_scenario::{SystemValue, Topic};
use edgelag_sim::oracle::Cause;

use super::figures::{FigureValue, Figures};
use super::profile::{CaseResults, Profile};

/// A time that is a smaller share of a staleness or of an outage does not decide it. The same holds
/// for an item of a bill.
const LEAST_SHARE: f64 = 0.2;
/// [`LEAST_SHARE`] for a latency. Nearly all presets assume some service time, so it has to be most
/// of it.
const LEAST_SHARE_OF_LATENCY: f64 = 0.5;
/// A time that exceeds a figure by more than this factor has been cut short, or is not on its way.
const MOST_EXCESS: f64 = 2.0;
/// If times that are not assumed explain this share of a figure, it would be about the same with
/// other assumptions.
const EXPLAINED_SHARE: f64 = 0.8;

const MEDIAN: f64 = 0.5;

/// The times for which any read can be stale.
const STALE_TIMES: [Topic; 11] = [
    Topic::LocalTtl,
    Topic::EdgeTtl,
    Topic::UpperTtl,
    Topic::RefreshInterval,
    Topic::StaleWhileRevalidate,
    Topic::PurgeDelay,
    Topic::Lag,
    Topic::ReplayLag,
    Topic::SyncInterval,
    Topic::ReadAge,
    Topic::ChangeDelay,
];

/// The times for which caches answer without their store.
const CACHE_LIFETIMES: [Topic; 5] = [
    Topic::LocalTtl,
    Topic::EdgeTtl,
    Topic::UpperTtl,
    Topic::StaleWhileRevalidate,
    Topic::StaleIfError,
];

/// What servers can do.
const SPEED_OF_SERVERS: [Topic; 4] = [
    Topic::CacheTime,
    Topic::ReadTime,
    Topic::WriteTime,
    Topic::Capacity,
];

/// A value that a preset assumes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Assumption {
    /// What it is about.
    pub topic: Topic,
    /// The value, if it is a constant time.
    pub time: Option<Span>,
}

/// For how long reads are stale.
#[derive(Clone, Copy)]
pub struct Staleness {
    pub seconds: f64,
    /// The quantile of a random delay that corresponds to a staleness of this length.
    pub quantile: f64,
    /// Whether it may be much longer.
    pub is_at_least: bool,
    /// The main cause; `None` if only probes were stale.
    pub cause: Option<Cause>,
}

/// The values of a system that bear on one namespace, or on all.
pub struct SystemValues<'a> {
    values: Vec<&'a SystemValue>,
}

/// A value, with its time at some quantile.
struct Timed<'a> {
    value: &'a SystemValue,
    seconds: f64,
    /// Its median, in seconds.
    median: f64,
}

impl Staleness {
    /// The `value` of a statistic of `staleness`.
    fn of(case: &Case, profile: &Profile, stat: Stat, value: &FigureValue) -> Staleness {
        let of_writes = if stat == Stat::Max {
            let latency = profile.value(Figure::WRITE_P50);
            let writes = latency.map_or(0, |latency| latency.estimate.n) as f64;
            let simulated = case.greatest_typical_weights().simulated_writes(writes);
            1.0 - 1.0 / simulated.max(2.0)
        } else {
            stat.quantile().unwrap_or(MEDIAN)
        };

        // A write is stale until the last location has it, so the longest of their delays counts.
        let streams = case.populations.iter().flat_map(|users| &users.streams);
        let locations = streams.map(|stream| stream.location).unique().count();
        Staleness {
            seconds: value.value(),
            quantile: 1.0 - (1.0 - of_writes) / locations.max(1) as f64,
            is_at_least: value.is_unbounded(),
            cause: profile.stale_cause.map(|main| main.cause),
        }
    }
}

impl<'a> SystemValues<'a> {
    pub fn new(all: &'a [SystemValue], namespace: Option<&str>) -> SystemValues<'a> {
        let values = all.iter().filter(|value| {
            namespace.is_none()
                || value
                    .namespace
                    .as_deref()
                    .is_none_or(|own| Some(own) == namespace)
        });
        SystemValues {
            values: values.collect(),
        }
    }

    /// The assumptions that decide a figure of a case, apart from the places of its replicas.
    pub(super) fn deciding(
        &self,
        results: CaseResults,
        profile: &Profile,
        selection: &Selection,
    ) -> Vec<Assumption> {
        let case = results.case;
        let Some(value) = profile.value(selection).filter(|value| value.value() > 0.0) else {
            return Vec::new();
        };
        let is_saturated = profile.is_above_floor(Figure::Utilization);

        match selection.figure {
            Figure::Staleness(stat) => self.of_staleness(Staleness::of(case, profile, stat, value)),
            figure if figure.counts_broken_flows() => {
                let mut found = self.of_stale_reads(case, profile);
                if case.flows.iter().any(reads_back_locally) {
                    found.extend(self.write_through(value.value()));
                }
                found
            }
            Figure::StaleRate | Figure::MonotonicReadsViolations => {
                self.of_stale_reads(case, profile)
            }
            Figure::LostWrites if profile.loses_to_clocks => self.assumed(&[Topic::ClockSkew]),
            Figure::LostWrites => {
                // The lost writes are those of about this time.
                let measured = case.duration.since(case.warmup).as_secs_f64();
                let topics = [
                    Topic::Lag,
                    Topic::SyncInterval,
                    Topic::FenceTime,
                    Topic::FailoverTime,
                ];
                decisive(self.times(&topics, MEDIAN), value.value() * measured)
            }
            Figure::Utilization | Figure::Throughput => self.assumed(&SPEED_OF_SERVERS),
            Figure::Read(_) | Figure::Write(_) if is_saturated => self.assumed(&SPEED_OF_SERVERS),
            Figure::Read(_) | Figure::Write(_) => {
                assumptions(self.large_parts(profile, selection.figure, value.value()))
            }
            Figure::ReadErrorRate | Figure::WriteErrorRate | Figure::LongestOutage => {
                self.of_failures(profile, selection.figure)
            }
            Figure::Cost => self.of_cost(results, selection, value.value()),
            _ => Vec::new(),
        }
    }

    /// The assumed places of replicas, if a latency is mostly the way to them.
    pub(super) fn deciding_places(
        &self,
        profile: &Profile,
        selection: &Selection,
    ) -> Vec<Assumption> {
        /// A shorter time, in seconds, is one within a region.
        const LEAST_DISTANCE: f64 = 0.01;

        let figure = selection.figure;
        let seconds = profile.value(selection).map_or(0.0, FigureValue::value);
        let is_distance = seconds >= LEAST_DISTANCE
            && reaches_replicas(profile, figure)
            && !profile.is_above_floor(Figure::Utilization)
            && self.time_in_servers(figure) < LEAST_SHARE_OF_LATENCY * seconds;
        if !is_distance {
            return Vec::new();
        }
        self.assumed(&[Topic::ReplicaPlaces])
    }

    /// The assumptions that decide for how long reads are stale.
    pub fn of_staleness(&self, staleness: Staleness) -> Vec<Assumption> {
        let mut topics = STALE_TIMES.to_vec();
        match staleness.cause {
            // A lost write is missed until its key is written again.
            Some(cause) if cause.is_loss() => return Vec::new(),
            Some(Cause::NegativeEntry) => topics.push(Topic::NegativeTtl),
            Some(Cause::StaleIfError) => topics.push(Topic::StaleIfError),
            Some(Cause::ReplicaBehind) => topics.push(Topic::RepairDelay),
            _ => {}
        }

        let purges = self.times(&[Topic::PurgeDelay], staleness.quantile);
        let is_short = |purge: &Timed| purge.seconds < LEAST_SHARE * staleness.seconds;
        let outlasts_purges = purges.iter().all(is_short);

        // An entry whose purge may be on its way when the run ends is no sign of a long TTL.
        let may_be_far_longer = staleness.is_at_least && outlasts_purges;
        let times = self.times(&topics, staleness.quantile);
        let mut found = if may_be_far_longer {
            decisive_for_at_least(times, staleness.seconds)
        } else {
            decisive(times, staleness.seconds)
        };

        // An entry that outlasts all purges by far has lost one.
        if staleness.cause != Some(Cause::ReplicaBehind) && outlasts_purges {
            found.extend(self.assumed_shares(Topic::PurgeLoss, |lost| lost > 0.0));
        }
        found
    }

    /// What makes old values last also makes reads find them.
    fn of_stale_reads(&self, case: &Case, profile: &Profile) -> Vec<Assumption> {
        let Some(longest) = profile.value(Figure::MAX_STALENESS) else {
            return Vec::new();
        };
        self.of_staleness(Staleness::of(case, profile, Stat::Max, longest))
    }

    /// The assumptions behind the large items of a bill of `dollars`.
    fn of_cost(&self, results: CaseResults, bill: &Selection, dollars: f64) -> Vec<Assumption> {
        let figures = Figures::new(results.case, results.summary);

        let mut deciding = Vec::new();
        for item in CostItem::ALL {
            let mut of_item = bill.clone();
            of_item.figure = Figure::Other(Measure::cost_of(item));
            let cost = figures.get(of_item).map_or(0.0, |cost| cost.value());
            if cost < LEAST_SHARE * dollars {
                continue;
            }

            // A single price replaces that of the list.
            let prices = self.with_key(Topic::Prices, price_key(item));
            if prices.is_empty() {
                deciding.extend(self.about(&[Topic::PriceList]));
            }
            deciding.extend(prices);
            if item == CostItem::Servers {
                deciding.extend(self.with_key(Topic::Capacity, "servers"));
            }
        }

        deciding.retain(|value| value.is_assumed());
        deciding.into_iter().map(Assumption::of).collect()
    }

    /// Write-through decides how many users miss their own write if they are about as few as the
    /// writes without it. Far more read at another location.
    fn write_through(&self, failed_flows: f64) -> Vec<Assumption> {
        self.assumed_shares(Topic::WriteThrough, |share| {
            share > 0.0 && failed_flows <= MOST_EXCESS * (1.0 - share)
        })
    }

    fn of_failures(&self, profile: &Profile, figure: Figure) -> Vec<Assumption> {
        /// Reads whose share of failures is lower by this much are answered by caches.
        const SHIELDED_SHARE: f64 = 0.05;

        let failure = match figure {
            Figure::ReadErrorRate => profile.read_failure,
            _ => profile.write_failure,
        };
        if failure.is_some_and(|main| main.cause == Failure::Throttled) {
            return self.assumed(&[Topic::Quota]);
        }
        if profile.is_above_floor(Figure::Utilization) {
            return self.assumed(&SPEED_OF_SERVERS);
        }
        if !profile.incidents.has_faults() {
            return Vec::new();
        }

        let shielded =
            profile.number(Figure::WriteErrorRate) - profile.number(Figure::ReadErrorRate);
        if figure == Figure::ReadErrorRate && profile.has_caches && shielded > SHIELDED_SHARE {
            return self.assumed(&CACHE_LIFETIMES);
        }
        let times = self.times(&[Topic::FailoverTime], MEDIAN);
        decisive(times, profile.number(Figure::LongestOutage))
    }

    /// The times, assumed or not, that are most of a latency.
    fn large_parts(&self, profile: &Profile, figure: Figure, seconds: f64) -> Vec<Timed<'a>> {
        let topics: &[Topic] = match figure {
            Figure::Write(_) => &[Topic::AccessTime, Topic::WriteTime, Topic::CommitWait],
            _ if reaches_replicas(profile, figure) => &[Topic::AccessTime, Topic::ReadTime],
            _ => &[Topic::AccessTime, Topic::CacheTime],
        };

        let mut parts = self.times(topics, quantile_of(figure).unwrap_or(MEDIAN));
        parts.retain(|part| {
            (LEAST_SHARE_OF_LATENCY..=MOST_EXCESS).contains(&(part.both_ways() / seconds))
        });
        parts
    }

    /// The seconds of a latency that need not be distance. An update reads before it writes.
    fn time_in_servers(&self, figure: Figure) -> f64 {
        let mut topics = vec![Topic::AccessTime, Topic::ReadTime];
        if matches!(figure, Figure::Write(_)) {
            topics.extend([Topic::WriteTime, Topic::CommitWait]);
        }
        let times = self.times(&topics, quantile_of(figure).unwrap_or(MEDIAN));
        times.iter().map(Timed::both_ways).sum()
    }

    fn about(&self, topics: &[Topic]) -> impl Iterator<Item = &'a SystemValue> {
        self.values
            .iter()
            .copied()
            .filter(move |value| topics.contains(&value.topic))
    }

    /// The values at or below a key of a namespace or site.
    fn with_key(&self, topic: Topic, key: &str) -> Vec<&'a SystemValue> {
        let has_key = |value: &&SystemValue| value.path.split('.').skip(2).contains(&key);
        self.about(&[topic]).filter(has_key).collect()
    }

    fn assumed(&self, topics: &[Topic]) -> Vec<Assumption> {
        let assumed = self.about(topics).filter(|value| value.is_assumed());
        assumed.map(Assumption::of).collect()
    }

    fn assumed_shares(&self, topic: Topic, matters: impl Fn(f64) -> bool) -> Vec<Assumption> {
        let mut found = Vec::new();
        for value in self.about(&[topic]).filter(|value| value.is_assumed()) {
            let share = value.read::<Probability>();
            if share.is_some_and(|share| matters(share.as_f64())) {
                found.push(Assumption::of(value));
            }
        }
        found
    }

    fn times(&self, topics: &[Topic], quantile: f64) -> Vec<Timed<'a>> {
        let mut times = Vec::new();
        for value in self.about(topics) {
            if let Some(time) = value.read::<Dist<Span>>() {
                times.push(Timed {
                    value,
                    seconds: time.quantile(quantile).as_secs_f64(),
                    median: time.quantile(MEDIAN).as_secs_f64(),
                });
            }
        }
        times
    }
}

impl Timed<'_> {
    /// The seconds that it adds to a latency.
    fn both_ways(&self) -> f64 {
        match self.value.topic {
            Topic::AccessTime => 2.0 * self.seconds,
            _ => self.seconds,
        }
    }
}

impl Assumption {
    fn of(value: &SystemValue) -> Assumption {
        let time = value.read::<Dist<Span>>();
        Assumption {
            topic: value.topic,
            time: time.and_then(|time| time.as_constant()),
        }
    }
}

/// Whether a flow requires its own write at the user's location, where write-through provides it.
fn reads_back_locally(flow: &Flow) -> bool {
    let mut steps = flow.steps.iter().enumerate();
    steps.any(|(index, step)| flow.requires_own_write(index) && step.at.is_empty())
}

/// The assumed ones among the times that make up a figure of `seconds`.
fn decisive(mut times: Vec<Timed>, seconds: f64) -> Vec<Assumption> {
    times.retain(|time| time.median <= MOST_EXCESS * seconds);
    decisive_for_at_least(times, seconds)
}

/// As [`decisive`], for a figure that may be far longer than `seconds`, so that no time is too long
/// to be a part of it.
fn decisive_for_at_least(mut times: Vec<Timed>, seconds: f64) -> Vec<Assumption> {
    let known_seconds: f64 = times
        .iter()
        .filter(|time| !time.value.is_assumed())
        .map(|time| time.seconds)
        .sum();
    if known_seconds >= EXPLAINED_SHARE * seconds {
        return Vec::new();
    }
    times.retain(|time| time.seconds >= LEAST_SHARE * seconds);
    assumptions(times)
}

fn assumptions(times: Vec<Timed>) -> Vec<Assumption> {
    let values = times.into_iter().map(|time| time.value);
    let assumed = values.filter(|value| value.is_assumed());
    assumed.map(Assumption::of).collect()
}

/// The key in `price` for an item of the bill.
fn price_key(item: CostItem) -> &'static str {
    match item {
        CostItem::Servers => "server_per_month",
        CostItem::Base => "base_per_month",
        _ => item.name(),
    }
}

fn quantile_of(latency: Figure) -> Option<f64> {
    match latency {
        Figure::Read(Stat::Max) | Figure::Write(Stat::Max) => Some(1.0),
        Figure::Read(stat) | Figure::Write(stat) => stat.quantile(),
        _ => None,
    }
}

/// Whether a figure is the latency of operations that no cache answers.
fn reaches_replicas(profile: &Profile, figure: Figure) -> bool {
    match figure {
        Figure::Read(_) => profile.number(Figure::HitRatio) < quantile_of(figure).unwrap_or(1.0),
        Figure::Write(_) => true,
        _ => false,
    }
}
