//! Schema for fault injection (`[fault.NAME]`).

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, Rate, Spanned, defaults};
use edgelag_model::faults::{DiskState, FaultKind, SiteClients};

use crate::spec::locations::LocationNames;

/// An injected fault. Use `start` and `for` to schedule it once, or `rate` to repeat it at random.
/// With none of these keys, the fault is part of the steady state: it predates all traffic, has
/// already been detected, and never ends.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FaultSpec {
    /// The type of fault.
    pub(crate) what: Spanned<FaultKindSpec>,
    /// Start time within a trial. If you set only `for`, the fault is tried in each scheduled or
    /// daily peak. Without any, it is centered in the measurement window.
    pub(crate) start: Option<Spanned<Duration>>,
    /// Failure rate for a recurring fault, such as `"2/h"`, as an alternative to `start`. The time
    /// from each recovery to the next failure is exponentially distributed and redrawn in every
    /// trial.
    pub(crate) rate: Option<Spanned<Rate>>,
    /// How long the fault lasts; until the end of the trial by default. If you set `rate`, this key
    /// is required and accepts a distribution.
    #[serde(rename = "for")]
    pub(crate) lasting: Option<Spanned<Dist<Duration>>>,
    /// Whether the locations fail independently rather than together. Requires `rate`. False by
    /// default.
    #[schemars(with = "bool")]
    #[serde(default)]
    pub(crate) each: Option<Spanned<bool>>,
    /// How long other locations take to detect the fault and, if the policy allows, route around
    /// it; 1s by default. Clients can't fail over to a new leader any sooner. After a partition
    /// heals, the old primary's side also takes this long to learn about the failover.
    pub(crate) detection_time: Option<Spanned<Duration>>,
}

impl FaultSpec {
    /// Returns whether the fault is always active, meaning that it sets no `start`, `rate`, or
    /// `for`.
    pub(crate) fn is_steady_state(&self) -> bool {
        self.start.is_none() && self.rate.is_none() && self.lasting.is_none()
    }
}

/// The type of fault.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum FaultKindSpec {
    /// Drops all messages between two endpoints.
    LinkDown(EndpointsSpec),
    /// Delays messages between two endpoints.
    LinkSlow(SlowLinkSpec),
    /// Drops a fraction of the messages between two endpoints.
    LinkLossy(LossyLinkSpec),
    /// Cuts these locations off from the rest of the network. They can still reach each other.
    Partition(LocationListSpec),
    /// Takes down entire locations, including their caches, replicas, and client endpoints. Caches
    /// restart cold.
    SiteDown(SiteDownSpec),
    /// Slows down the servers at these locations, their outgoing messages, or both.
    SiteSlow(SlowSiteSpec),
    /// Skews the clocks at these locations while the fault lasts.
    Clock(ClockFaultSpec),
    /// Takes down replicas. Colocated caches and clients keep running.
    ReplicaDown(ReplicaDownSpec),
    /// Makes replicas return errors for reads and writes. The replicas stay up, so requests don't
    /// fail over.
    StoreErrors(StoreErrorsSpec),
    /// Pauses the change streams (`source`) into these namespaces. The backlog is delivered when
    /// the fault ends.
    ChangesPaused(PausedChangesSpec),
}

impl FaultKindSpec {
    /// Returns the fault type's name as it appears in scenarios, results, and messages.
    pub(crate) fn name(&self) -> &'static str {
        self.kind().name()
    }

    pub(crate) fn kind(&self) -> FaultKind {
        match self {
            FaultKindSpec::LinkDown(_) => FaultKind::LinkDown,
            FaultKindSpec::LinkSlow(_) => FaultKind::LinkSlow,
            FaultKindSpec::LinkLossy(_) => FaultKind::LinkLossy,
            FaultKindSpec::Partition(_) => FaultKind::Partition,
            FaultKindSpec::SiteDown(_) => FaultKind::SiteDown,
            FaultKindSpec::SiteSlow(_) => FaultKind::SiteSlow,
            FaultKindSpec::Clock(_) => FaultKind::Clock,
            FaultKindSpec::ReplicaDown(_) => FaultKind::ReplicaDown,
            FaultKindSpec::StoreErrors(_) => FaultKind::StoreErrors,
            FaultKindSpec::ChangesPaused(_) => FaultKind::ChangesPaused,
        }
    }

    /// Returns the `any_of` candidates, which are taken down one at a time to find the worst case.
    pub(crate) fn any_of(&self) -> Option<&Spanned<LocationNames>> {
        match self {
            FaultKindSpec::SiteDown(SiteDownSpec { any_of, .. })
            | FaultKindSpec::ReplicaDown(ReplicaDownSpec { any_of, .. }) => any_of.as_ref(),
            _ => None,
        }
    }

    /// Returns whether requests can fail over to another location after `detection_time`.
    pub(crate) fn causes_failover(&self) -> bool {
        matches!(
            self,
            FaultKindSpec::LinkDown(_)
                | FaultKindSpec::Partition(_)
                | FaultKindSpec::SiteDown(_)
                | FaultKindSpec::ReplicaDown(_)
        )
    }

    /// Returns whether this fault type accepts `each`, which makes its locations fail
    /// independently.
    pub(crate) fn supports_each(&self) -> bool {
        matches!(
            self,
            FaultKindSpec::Partition(_)
                | FaultKindSpec::SiteDown(_)
                | FaultKindSpec::ReplicaDown(_)
                | FaultKindSpec::SiteSlow(_)
                | FaultKindSpec::Clock(_)
        )
    }
}

/// The two ends of a link. Each is a location, a list, or a group (`"edges"`, `"replicas"`, or a
/// region such as `"europe"`).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EndpointsSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Whether the fault affects only messages sent by `from` to `to`. By default, it affects both
    /// directions.
    #[serde(default)]
    pub(crate) one_way: bool,
}

/// A link with increased latency.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SlowLinkSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Whether the fault affects only messages sent by `from` to `to`. By default, it affects both
    /// directions.
    #[serde(default)]
    pub(crate) one_way: bool,
    /// Delay added to each message.
    pub(crate) added: Option<Duration>,
    /// Delay multiplier, 1 to 1,000,000, applied before `added`.
    pub(crate) factor: Option<f64>,
}

/// A link that drops messages.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LossyLinkSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Whether the fault affects only messages sent by `from` to `to`. By default, it affects both
    /// directions.
    #[serde(default)]
    pub(crate) one_way: bool,
    /// Fraction of messages to drop.
    pub(crate) share: Probability,
}

/// Locations that a fault affects.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LocationListSpec {
    /// The affected locations: a single location, a list, or a group (`"edges"`, `"replicas"`, or a
    /// region such as `"europe"`).
    pub(crate) at: Spanned<LocationNames>,
}

/// An outage at one or more locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteDownSpec {
    /// The locations to take down: a single location, a list, or a group (`"edges"`, `"replicas"`,
    /// or a region such as `"europe"`).
    #[schemars(extend("x-replaces" = ["any_of"]))]
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// Candidates to take down one at a time, as an alternative to `at`: a list, or a group such as
    /// `"replicas"`. edgelag reports the worst result.
    #[schemars(extend("x-replaces" = ["at"]))]
    pub(crate) any_of: Option<Spanned<LocationNames>>,
    /// Whether replica data at these locations survives the outage.
    #[serde(default)]
    pub(crate) disk: DiskState,
    /// How client requests from these locations are handled during the outage.
    #[serde(default)]
    pub(crate) clients: SiteClients,
    /// Whether to take down only caches and client endpoints, leaving replicas running. False by
    /// default.
    #[serde(default)]
    pub(crate) caches_only: bool,
}

/// A slowdown at one or more locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SlowSiteSpec {
    /// The locations to slow down: a single location, a list, or a group (`"edges"`, `"replicas"`,
    /// or a region such as `"europe"`).
    pub(crate) at: Spanned<LocationNames>,
    /// Delay added to all outgoing messages, including responses to clients.
    pub(crate) added: Option<Duration>,
    /// Service time multiplier, 1 to 1,000,000. Applies to requests that enter service during the
    /// fault.
    pub(crate) factor: Option<f64>,
    /// How many of each replica's `machines` are slow, starting with the busiest. By default, all
    /// servers at the locations are, including caches. Can't be combined with `added`.
    pub(crate) machine_count: Option<u32>,
}

/// Clock skew and drift, on top of the baseline clock error set in `conflicts`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClockFaultSpec {
    /// The locations with faulty clocks: a single location, a list, or a group (`"edges"`,
    /// `"replicas"`, or a region such as `"europe"`).
    pub(crate) at: Spanned<LocationNames>,
    /// Steps the clocks forward by this amount.
    pub(crate) ahead: Option<Duration>,
    /// Steps the clocks backward by this amount.
    pub(crate) behind: Option<Duration>,
    /// Clock drift in parts per million, −1,000,000 to 1,000,000. Negative values make the clocks
    /// run slow.
    pub(crate) drift_ppm: Option<f64>,
}

/// Paused change streams.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PausedChangesSpec {
    /// The namespaces that receive the paused streams.
    pub(crate) namespaces: Vec<Spanned<String>>,
}

/// A replica outage. The affected replicas can't store writes, serve reads, or coordinate requests.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReplicaDownSpec {
    /// Where to take replicas down: a single location, a list, or a group such as `"europe"`. All
    /// replicas by default.
    #[schemars(extend("x-replaces" = ["any_of"]))]
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// Candidates to take down one at a time, as an alternative to `at`: a list, or a group such as
    /// `"replicas"`. edgelag reports the worst result.
    #[schemars(extend("x-replaces" = ["at"]))]
    pub(crate) any_of: Option<Spanned<LocationNames>>,
    /// How many of each replica's `machines` are down, starting with the busiest; all by default.
    /// Only the keys on those machines are affected.
    pub(crate) machine_count: Option<u32>,
    /// The namespaces whose replicas are down; all by default.
    pub(crate) namespaces: Option<Vec<Spanned<String>>>,
    /// Whether replica data survives the outage; kept by default.
    #[serde(default)]
    pub(crate) disk: DiskState,
}

/// A store that returns errors.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StoreErrorsSpec {
    /// The namespaces whose replicas return errors.
    pub(crate) namespaces: Vec<Spanned<String>>,
    /// Fraction of requests that fail; all by default. Failures are independent.
    #[serde(default = "defaults::all")]
    pub(crate) share: Probability,
}
