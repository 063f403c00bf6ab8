//! Fault injection: describes how links, locations, replicas, and clocks fail, and schedules those
//! failures in each trial.

use std::ops::Range;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::{Dist, standard_exponential};
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability, Rate, RngStream, Time};

/// Lower bound on sampled durations, so that a fault always ends after it starts.
const MIN_DURATION: Duration = Duration::from_nanos(1);

/// A one-time or recurring fault.
#[derive(Clone, Debug)]
pub struct Fault {
    /// The fault's name in the scenario.
    pub name: String,
    /// The affected location, if the scenario applies the fault to several locations independently.
    /// Such a fault expands into one `Fault` per location.
    pub location: Option<LocationIx>,
    /// The kind declared in the scenario. Different kinds can map to the same effect.
    pub kind: FaultKind,
    /// The effect on the system while the fault is active.
    pub effect: FaultEffect,
    /// When the fault is active.
    pub schedule: FaultSchedule,
    /// The delay before other locations detect the fault and, if the policy allows, fail over.
    pub detection_time: Duration,
}

edgelag_base::named! {
    /// A fault's category, as named in scenarios and results.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    pub enum FaultKind {
        /// A link drops all messages.
        LinkDown = "link-down",
        /// A link delays messages.
        LinkSlow = "link-slow",
        /// A link drops a fraction of its messages.
        LinkLossy = "link-lossy",
        /// A network partition cuts some locations off from the rest.
        Partition = "partition",
        /// Entire locations, or just their caches, are down.
        SiteDown = "site-down",
        /// Locations are slow to process requests and send messages.
        SiteSlow = "site-slow",
        /// Clocks at some locations are skewed or drifting.
        Clock = "clock",
        /// Replicas are down, while the caches and clients at their locations keep running.
        ReplicaDown = "replica-down",
        /// Replicas return errors.
        StoreErrors = "store-errors",
        /// Change streams are paused.
        ChangesPaused = "changes-paused",
    }
}

/// When a fault is active.
#[derive(Clone, Debug)]
pub enum FaultSchedule {
    /// Active from long before the trial until its end, which models a steady state.
    Always,
    /// Occurs once, at the same time in every trial.
    At {
        /// The start time.
        from: Time,
        /// The end time.
        until: Time,
    },
    /// Recurs at random times, sampled separately for each trial.
    Random {
        /// The Poisson rate at which the fault starts while inactive.
        rate: Rate,
        /// How long each occurrence lasts.
        duration: Dist<Duration>,
    },
}

impl FaultSchedule {
    /// Returns the fault's active period, or `None` if it varies by trial. A steady-state fault's
    /// period starts at time zero.
    pub fn fixed_period(&self) -> Option<Range<Time>> {
        match *self {
            FaultSchedule::Always => Some(Time::ZERO..Time::END),
            FaultSchedule::At { from, until } => Some(from..until.min(Time::END)),
            FaultSchedule::Random { .. } => None,
        }
    }
}

/// A contiguous period during which a fault is active.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Occurrence {
    /// Index into the case's fault list.
    pub fault: u16,
    /// The start time.
    pub from: Time,
    /// The end time. All faults clear after the last operation so that the trial can drain.
    pub until: Time,
    /// The time other locations detect the fault. A value at or after `until` means it goes
    /// undetected.
    pub detected_at: Time,
}

impl Fault {
    /// Limit on a random fault's expected number of occurrences per trial.
    pub const MAX_OCCURRENCES: f64 = 10_000.0;

    /// Steady-state faults start 30 days before any traffic, long enough for elections and
    /// promotions to finish and leases to expire. Idle time is free to simulate.
    const HEAD_START: Duration = Duration::from_secs(30 * 86_400);

    /// Generates this fault's occurrences for one trial, in chronological order.
    ///
    /// `index` is the fault's position in the case's fault list. `busy_period` must cover the time
    /// from the first operation's start to the last operation's timeout.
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

/// Samples a random fault's active periods that overlap `busy_period`. The fault is an alternating
/// renewal process with exponentially distributed gaps.
fn sample_periods(
    rate: Rate,
    duration: &Dist<Duration>,
    rng_stream: RngStream,
    busy_period: &Range<Time>,
) -> Vec<Range<Time>> {
    /// Burn-in length, in mean on/off cycles, that makes the process stationary by time zero. Each
    /// trial scales it by a random factor between 1 and 2.
    const BURN_IN_CYCLES: f64 = 100.0;
    /// Caps the burn-in at about 30 years, before random scaling, to keep timestamps from
    /// overflowing.
    const MAX_BURN_IN_NANOS: f64 = 1e18;

    let per_second = rate.as_per_second();
    if per_second == 0.0 {
        return Vec::new();
    }

    let mut rng = rng_stream.rng();

    // Keep the burn-in length independent of `busy_period` so that cases with different warm-ups
    // see the same faults.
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

        // Validation caps fault occurrences only in the measurement window. Cap them here too, in
        // case the cooldown is long.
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

/// Samples a fault's occurrences backward in time, for a warm-up that is longer than the fault
/// process's burn-in. The last one ends at `range.end`.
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

/// The effect an active fault has on the system.
#[derive(Clone, Debug)]
pub enum FaultEffect {
    /// Drops or delays messages between locations.
    Link {
        /// The affected links' endpoints.
        ends: LinkEnds,
        /// How the fault drops or delays messages.
        impairment: LinkImpairment,
    },
    /// Takes down entire locations or just their caches.
    Site {
        /// The locations that are down.
        at: Vec<LocationIx>,
        /// Whether replica data survives the outage.
        disk: DiskState,
        /// How clients at these locations react.
        clients: SiteClients,
        /// If true, only caches go down and replicas stay up.
        caches_only: bool,
    },
    /// Slows down servers and outgoing messages at some locations.
    Slow {
        /// The affected locations.
        at: Vec<LocationIx>,
        /// Extra delay per outgoing message.
        added: Duration,
        /// Service time multiplier, at least 1.
        factor: f64,
        /// Limits the slowdown to this many machines of each replica. `added` is then zero.
        machines: Option<u32>,
    },
    /// Injects clock skew and drift.
    Clock {
        /// The affected locations.
        at: Vec<LocationIx>,
        /// Initial clock offset in nanoseconds. Negative values set the clocks back.
        ahead: f64,
        /// Drift rate in nanoseconds per nanosecond. Negative values make the clocks run slow.
        drift: f64,
    },
    /// Makes stores return errors while their replicas stay up.
    StoreErrors {
        /// The namespaces whose requests fail.
        namespaces: Vec<NamespaceIx>,
        /// The fraction of requests that fail.
        error_rate: Probability,
    },
    /// Pauses the change streams that feed some namespaces.
    ChangeStreams {
        /// The namespaces that receive the changes.
        namespaces: Vec<NamespaceIx>,
    },
    /// Takes replicas down, leaving everything else at their locations running.
    Replicas {
        /// The namespaces whose replicas are down.
        namespaces: Vec<NamespaceIx>,
        /// The affected replica locations.
        at: Vec<LocationIx>,
        /// Whether the replicas keep their data.
        disk: DiskState,
        /// Limits the outage to this many machines of each replica.
        machines: Option<u32>,
    },
}

impl FaultEffect {
    /// Returns true if the fault can take replicas down, which then have to catch up.
    pub fn stops_replicas(&self) -> bool {
        matches!(
            self,
            FaultEffect::Site {
                caches_only: false,
                ..
            } | FaultEffect::Replicas { .. }
        )
    }

    /// Returns how many machines of each replica the fault hits, or `None` if it isn't limited to
    /// some. It hits the busiest ones, which have the lowest numbers.
    pub fn machines(&self) -> Option<u32> {
        match *self {
            FaultEffect::Replicas { machines, .. } | FaultEffect::Slow { machines, .. } => machines,
            FaultEffect::Link { .. }
            | FaultEffect::Site { .. }
            | FaultEffect::Clock { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => None,
        }
    }

    /// Like [`FaultEffect::machines`], but `None` unless the fault hits `namespace`'s replica at
    /// `location`.
    pub fn machines_at(&self, namespace: NamespaceIx, location: LocationIx) -> Option<u32> {
        let is_hit = match self {
            FaultEffect::Slow { at, .. } => at.contains(&location),
            other => other.takes_down(location, namespace, &[location]).is_some(),
        };
        self.machines().filter(|_| is_hit)
    }

    /// Returns whether the fault makes replicas lose their data.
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

    /// Returns the disk state of `namespace`'s replica at `location` if this fault takes down any
    /// of its machines, or `None` otherwise. `placement` lists all of the namespace's replica
    /// locations.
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
                machines: _,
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

    /// Returns whether the fault can leave an operation without a response.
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

    /// Returns whether the fault can affect `namespace`. Clock faults matter only if the namespace
    /// orders writes by timestamp.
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

/// The links that a fault impairs, given as a source set and a destination set of locations.
#[derive(Clone, Debug)]
pub struct LinkEnds {
    /// Whether each location is a source.
    pub from: Vec<bool>,
    /// Destination set membership, indexed by location.
    pub to: Vec<bool>,
    /// If true, only the source-to-destination direction is impaired.
    pub one_way: bool,
}

impl LinkEnds {
    /// Returns whether messages from `sender` to `receiver` are impaired. Messages within a
    /// location never are.
    pub fn affects(&self, sender: LocationIx, receiver: LocationIx) -> bool {
        if sender == receiver {
            return false;
        }

        let is_forward = self.from[sender] && self.to[receiver];
        let is_backward = self.to[sender] && self.from[receiver];
        is_forward || (is_backward && !self.one_way)
    }

    /// Returns the locations in `from`, or in `to` if `from` matches every location. The result is
    /// empty if both match every location.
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

/// A link fault's effect on messages.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum LinkImpairment {
    /// All messages are dropped.
    Down,
    /// Messages are delayed.
    Slow {
        /// Delay added to each message.
        added: Duration,
        /// Multiplier applied to the normal delay.
        factor: f64,
    },
    /// Each message is dropped with this probability.
    Lossy(Probability),
}

/// Whether replica data survives an outage.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiskState {
    /// Replicas restart with their data intact.
    #[default]
    Kept,
    /// Replicas restart with the data they had at the start of the trial, as if restored from an
    /// old backup. They serve no requests until they have resynced from the other live replicas.
    Lost,
}

/// Client behavior during an outage at the client's own location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SiteClients {
    /// Operations fail immediately.
    #[default]
    Fail,
    /// After the detection time, clients fail over to the nearest location that hosts the
    /// namespace's clients or replicas, skipping any known to be down or unreachable. Their
    /// requests incur the extra network delay.
    NextNearest,
}
