//! Faults of links, sites, replicas and clocks: what they do, and when.

use std::ops::Range;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::{Dist, standard_exponential};
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability, Rate, RngStream, Time};

/// A fault must end after it begins.
const MIN_DURATION: Duration = Duration::from_nanos(1);

/// A fault that occurs once or repeatedly.
#[derive(Clone, Debug)]
pub struct Fault {
    /// Its name in the scenario.
    pub name: String,
    /// A scenario can let a fault strike several locations independently. Each location then has
    /// its own `Fault`, and this field names the location.
    pub location: Option<LocationIx>,
    /// How the scenario describes it. Several kinds can have the same effect.
    pub kind: FaultKind,
    /// What happens while the fault is active.
    pub effect: FaultEffect,
    /// When the fault is active.
    pub schedule: FaultSchedule,
    /// The time until other locations know of the fault and can fail over, if the policy allows it.
    pub detection_time: Duration,
}

edgelag_base::named! {
    /// The kinds of faults that scenarios and results distinguish.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    pub enum FaultKind {
        /// A link carries no messages.
        LinkDown = "link-down",
        /// A link delays messages.
        LinkSlow = "link-slow",
        /// A link loses some messages.
        LinkLossy = "link-lossy",
        /// All links between some locations and the others are down.
        Partition = "partition",
        /// Locations are down, or their caches.
        SiteDown = "site-down",
        /// Locations serve and send slowly.
        SiteSlow = "site-slow",
        /// The clocks of locations are wrong.
        Clock = "clock",
        /// Replicas are down, while the caches and clients at their locations keep running.
        ReplicaDown = "replica-down",
        /// Replicas answer with errors.
        StoreErrors = "store-errors",
        /// Streams of changes are paused.
        ChangesPaused = "changes-paused",
    }
}

/// When a fault is active.
#[derive(Clone, Debug)]
pub enum FaultSchedule {
    /// The steady state: the fault began long before the trial, and never ends.
    Always,
    /// Once, at the same time in every trial.
    At {
        /// When the fault begins.
        from: Time,
        /// When the fault ends.
        until: Time,
    },
    /// Random in each trial: while the fault is inactive, it starts at this rate.
    Random {
        /// Rate of the Poisson process.
        rate: Rate,
        /// How long each occurrence lasts.
        duration: Dist<Duration>,
    },
}

impl FaultSchedule {
    /// When the fault is active from time zero on; `None` if that differs between trials.
    pub fn fixed_period(&self) -> Option<Range<Time>> {
        match *self {
            FaultSchedule::Always => Some(Time::ZERO..Time::END),
            FaultSchedule::At { from, until } => Some(from..until.min(Time::END)),
            FaultSchedule::Random { .. } => None,
        }
    }
}

/// One period in which a fault is active.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Occurrence {
    /// The index of the fault in the list of the case.
    pub fault: u16,
    /// When it begins.
    pub from: Time,
    /// When it ends. Every fault is lifted after the last operation, so that the trial can drain.
    pub until: Time,
    /// When other locations detect the fault; at or after `until` if they never do.
    pub detected_at: Time,
}

impl Fault {
    /// Maximum expected number of occurrences of a random fault in one trial.
    pub const MAX_OCCURRENCES: f64 = 10_000.0;

    /// How long before any traffic a steady-state fault begins: 30 days. Elections, promotions and
    /// leases are over by then, and time without traffic costs nothing to simulate.
    const HEAD_START: Duration = Duration::from_secs(30 * 86_400);

    /// The occurrences of this fault in one trial, in order of time. `index` is its position in the
    /// list of the case. `busy` lasts from the start of the first operation until the last one has
    /// timed out.
    pub fn occurrences(
        &self,
        index: u16,
        rng_stream: RngStream,
        busy_period: Range<Time>,
    ) -> Vec<Occurrence> {
        let periods = match &self.schedule {
            FaultSchedule::Always => vec![Range {
                start: busy_period.start.earlier_by(Fault::HEAD_START),
                end: busy_period.end,
            }],
            FaultSchedule::At { from, until } => vec![Range {
                start: *from,
                end: *until,
            }],
            FaultSchedule::Random { rate, duration } => {
                sample_periods(*rate, duration, rng_stream, &busy_period)
            }
        };

        periods
            .into_iter()
            .map(|period| Occurrence {
                fault: index,
                from: period.start,
                until: period.end.min(busy_period.end),
                detected_at: period.start + self.detection_time,
            })
            .collect()
    }
}

/// Draws the periods of a random fault that overlap the `busy` time. The gaps between
/// periods are exponentially distributed.
fn sample_periods(
    rate: Rate,
    duration: &Dist<Duration>,
    rng_stream: RngStream,
    busy_period: &Range<Time>,
) -> Vec<Range<Time>> {
    /// The process starts between one and two times this many cycles before time zero. By then, it's
    /// as likely to be active as at any later time.
    const BURN_IN_CYCLES: f64 = 100.0;
    /// Thirty years, which keeps all times in range.
    const MAX_BURN_IN_NANOS: f64 = 1e18;

    let per_second = rate.as_per_second();
    if per_second == 0.0 {
        return Vec::new();
    }

    let mut rng = rng_stream.rng();

    // The start doesn't depend on `busy`, so cases with different warm-ups get the same faults.
    let burn_in_nanos =
        (BURN_IN_CYCLES * (1e9 / per_second + duration.mean())).min(MAX_BURN_IN_NANOS);
    let mut inactive_since = Time::ZERO.earlier_by(Duration::from_nanos_f64(
        burn_in_nanos * rng.random_range(1.0..2.0),
    ));

    let mut periods = sample_earlier_periods(
        per_second,
        duration,
        rng_stream.named("earlier"),
        busy_period.start..inactive_since,
    );
    loop {
        let gap_seconds = standard_exponential(&mut rng) / per_second;
        let start = inactive_since + Duration::from_secs_f64(gap_seconds);

        // Validation limits the occurrences in the measured time, but not those in a long cooldown.
        if start >= busy_period.end || periods.len() as f64 > 3.0 * Fault::MAX_OCCURRENCES {
            return periods;
        }

        let end = start + duration.sample(&mut rng).max(MIN_DURATION);
        if end > busy_period.start {
            periods.push(start..end);
        }
        inactive_since = end;
    }
}

/// Fills a long warm-up with periods, drawing backward from one that ends at `times.end`.
fn sample_earlier_periods(
    per_second: f64,
    duration: &Dist<Duration>,
    rng_stream: RngStream,
    range: Range<Time>,
) -> Vec<Range<Time>> {
    let mut rng = rng_stream.rng();
    let mut periods = Vec::new();
    let mut end = range.end;
    while end > range.start && (periods.len() as f64) < Fault::MAX_OCCURRENCES {
        let start = end.earlier_by(duration.sample(&mut rng).max(MIN_DURATION));
        periods.push(start..end);
        end = start.earlier_by(Duration::from_nanos_f64(
            1e9 * standard_exponential(&mut rng) / per_second,
        ));
    }

    periods.reverse();
    periods
}

/// What happens while a fault is active.
#[derive(Clone, Debug)]
pub enum FaultEffect {
    /// Impairs messages between some locations.
    Link {
        /// The affected pairs of locations.
        ends: LinkEnds,
        /// What happens to their messages.
        impairment: LinkImpairment,
    },
    /// Takes everything at these locations down.
    Site {
        /// The locations that are down.
        at: Vec<LocationIx>,
        /// Whether replicas keep their data.
        disk: DiskState,
        /// What clients at these locations do.
        clients: SiteClients,
        /// Whether only caches are down, not replicas.
        caches_only: bool,
    },
    /// Slows these locations down.
    Slow {
        /// The locations that are slow.
        at: Vec<LocationIx>,
        /// Delay added to every message they send.
        added: Duration,
        /// Factor on the service times of their servers, 1 or more.
        factor: f64,
    },
    /// Makes the clocks of the locations wrong.
    Clock {
        /// The locations whose clocks are wrong.
        at: Vec<LocationIx>,
        /// Immediate offset in nanoseconds; negative if the clocks fall behind.
        ahead: f64,
        /// How fast the error grows, in nanoseconds per nanosecond; negative if the clocks run
        /// slow.
        drift: f64,
    },
    /// Makes the stores of the namespaces answer requests with errors. Their replicas stay up.
    StoreErrors {
        /// The namespaces whose requests fail.
        namespaces: Vec<NamespaceIx>,
        /// Share of the requests that get an error.
        error_rate: Probability,
    },
    /// Pauses the streams that bring changes to some namespaces.
    ChangeStreams {
        /// The namespaces that receive the changes.
        namespaces: Vec<NamespaceIx>,
    },
    /// Takes replicas down, and nothing else at their locations.
    Replicas {
        /// The namespaces whose replicas are down.
        namespaces: Vec<NamespaceIx>,
        /// The locations of these replicas.
        at: Vec<LocationIx>,
        /// Whether the replicas keep their data.
        disk: DiskState,
    },
}

impl FaultEffect {
    /// Whether replicas lose their data.
    pub fn loses_disk(&self) -> bool {
        match self {
            FaultEffect::Site { disk, .. } | FaultEffect::Replicas { disk, .. } => {
                *disk == DiskState::Lost
            }
            FaultEffect::Link { .. }
            | FaultEffect::Slow { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => false,
        }
    }

    /// Checks whether the fault takes down the namespace's replica at `location`. If so, returns
    /// whether the replica keeps its data; otherwise returns `None`. `placement` lists the
    /// locations of all replicas of the namespace.
    pub fn takes_down(
        &self,
        location: LocationIx,
        namespace: NamespaceIx,
        placement: &[LocationIx],
    ) -> Option<DiskState> {
        match self {
            FaultEffect::Site {
                at,
                disk,
                caches_only,
                ..
            } => {
                let is_down = !caches_only && at.contains(&location);
                is_down.then_some(*disk)
            }
            FaultEffect::Replicas {
                namespaces,
                at,
                disk,
            } => {
                let is_down = namespaces.contains(&namespace)
                    && at.contains(&location)
                    && placement.contains(&location);
                is_down.then_some(*disk)
            }
            FaultEffect::Link { .. }
            | FaultEffect::Slow { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => None,
        }
    }

    /// Whether the fault can leave operations without a response.
    pub fn can_drop_responses(&self) -> bool {
        match self {
            FaultEffect::Link { impairment, .. } => match impairment {
                LinkImpairment::Down | LinkImpairment::Lossy(_) => true,
                LinkImpairment::Slow { .. } => false,
            },
            FaultEffect::Site { .. } | FaultEffect::Replicas { .. } => true,
            FaultEffect::Slow { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => false,
        }
    }

    /// Whether the fault affects a namespace. Clock faults only matter if clocks order its writes.
    pub(crate) fn affects_namespace(&self, namespace: NamespaceIx, orders_by_clock: bool) -> bool {
        match self {
            FaultEffect::Replicas { namespaces, .. }
            | FaultEffect::StoreErrors { namespaces, .. }
            | FaultEffect::ChangeStreams { namespaces } => namespaces.contains(&namespace),
            FaultEffect::Clock { .. } => orders_by_clock,
            FaultEffect::Link { .. } | FaultEffect::Site { .. } | FaultEffect::Slow { .. } => true,
        }
    }
}

/// The two ends of the links that a fault impairs, each a set of locations.
#[derive(Clone, Debug)]
pub struct LinkEnds {
    /// For each location, whether it is at the first end.
    pub from: Vec<bool>,
    /// For each location, whether it is at the second end.
    pub to: Vec<bool>,
    /// Whether messages from the second end to the first are unaffected.
    pub one_way: bool,
}

impl LinkEnds {
    /// Whether messages from one location to the other are affected. Messages within a location
    /// never are.
    pub fn affects(&self, sender: LocationIx, receiver: LocationIx) -> bool {
        if sender == receiver {
            return false;
        }

        let is_forward = self.from[sender] && self.to[receiver];
        let is_backward = self.to[sender] && self.from[receiver];
        is_forward || (is_backward && !self.one_way)
    }

    /// The locations of the first end that does not contain all locations; empty if both do.
    pub(crate) fn targeted_locations(&self) -> Vec<LocationIx> {
        let limited_end = [&self.from, &self.to]
            .into_iter()
            .find(|end| end.contains(&false));
        let Some(end) = limited_end else {
            return Vec::new();
        };

        let locations = (0..end.len()).map(LocationIx::from_position);
        locations.filter(|&location| end[location]).collect()
    }
}

/// What a fault does to the messages on a link.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum LinkImpairment {
    /// All messages are dropped.
    Down,
    /// Messages take longer.
    Slow {
        /// Delay added to each message.
        added: Duration,
        /// Factor on the normal delay.
        factor: f64,
    },
    /// This share of the messages is dropped.
    Lossy(Probability),
}

/// What happens to the data of replicas that are down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiskState {
    /// Replicas return with their data.
    #[default]
    Kept,
    /// Replicas return with the data from the start of the trial, as from an old backup. They serve
    /// no requests until they have copied the data of the other replicas that are up.
    Lost,
}

/// What clients do when their location is down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SiteClients {
    /// Their operations fail immediately.
    #[default]
    Fail,
    /// After the detection time, they fail over to the nearest location with the namespace's clients
    /// or replicas that is not known to be down or unreachable. The network delay applies.
    NextNearest,
}
