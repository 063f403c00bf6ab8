//! Faults as written in a scenario: `[fault.NAME]`.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, Rate, Spanned, defaults};
use edgelag_model::faults::{DiskState, FaultKind, SiteClients};

use crate::spec::locations::LocationNames;

/// A fault. It occurs once (`start`, `for`), or repeatedly at random times (`rate`). Without any of
/// these keys it is the steady state: it began before all traffic, was detected long ago, and never
/// ends.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FaultSpec {
    /// The type of fault.
    pub(crate) what: Spanned<FaultKindSpec>,
    /// Start time, from the beginning of a trial. With only `for`, the fault strikes at the worst
    /// time of a daily curve, or else is centered in the measured time.
    pub(crate) start: Option<Spanned<Duration>>,
    /// Rate of random occurrences while the fault is not active, such as `"2/h"`, instead of
    /// `start`. The times between them are exponential and resampled in each trial.
    pub(crate) rate: Option<Spanned<Rate>>,
    /// Duration of the fault; until the end of the trial by default. With `rate`, it is required
    /// and can be a distribution.
    #[serde(rename = "for")]
    pub(crate) lasting: Option<Spanned<Dist<Duration>>>,
    /// Each location fails independently instead of all together; only with `rate`. False by
    /// default.
    #[schemars(with = "bool")]
    #[serde(default)]
    pub(crate) each: Option<Spanned<bool>>,
    /// Time until other locations detect the fault and route around it, if the policy allows; 1s by
    /// default. Clients switch to a new leader no sooner than this. After a partition heals, the
    /// old primary's side takes this long to learn that it was replaced.
    pub(crate) detection_time: Option<Spanned<Duration>>,
}

impl FaultSpec {
    /// Whether the fault has no timing, and so is always active.
    pub(crate) fn is_steady_state(&self) -> bool {
        self.start.is_none() && self.rate.is_none() && self.lasting.is_none()
    }
}

/// The type of fault.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum FaultKindSpec {
    /// No messages pass between two endpoints.
    LinkDown(EndpointsSpec),
    /// Messages between two endpoints take longer.
    LinkSlow(SlowLinkSpec),
    /// A fraction of the messages between two endpoints is lost.
    LinkLossy(LossyLinkSpec),
    /// Network partition: no messages pass between these locations and all others. Messages among
    /// them still pass.
    Partition(LocationListSpec),
    /// These locations are down, with their caches, replicas and client endpoints. Caches restart
    /// empty.
    SiteDown(SiteDownSpec),
    /// These locations are slow: their servers, the messages that they send, or both.
    SiteSlow(SlowSiteSpec),
    /// Clocks at these locations are skewed during the fault.
    Clock(ClockFaultSpec),
    /// Replicas are down. The caches and clients at their locations keep running.
    ReplicaDown(ReplicaDownSpec),
    /// The replicas are up, but return errors for reads and writes. Requests are not routed around
    /// them.
    StoreErrors(StoreErrorsSpec),
    /// Pauses the change streams (`source`) into these namespaces. The backlog is delivered when
    /// the fault ends.
    ChangesPaused(PausedChangesSpec),
}

impl FaultKindSpec {
    /// The key that selects this kind in a scenario. Results and messages use it, too.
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

    /// The locations to try in turn, if any.
    pub(crate) fn any_of(&self) -> Option<&Spanned<LocationNames>> {
        match self {
            FaultKindSpec::SiteDown(SiteDownSpec { any_of, .. })
            | FaultKindSpec::ReplicaDown(ReplicaDownSpec { any_of, .. }) => any_of.as_ref(),
            _ => None,
        }
    }

    /// Whether requests can switch to another location once this kind of fault is detected
    /// (`detection_time`).
    pub(crate) fn causes_failover(&self) -> bool {
        matches!(
            self,
            FaultKindSpec::LinkDown(_)
                | FaultKindSpec::Partition(_)
                | FaultKindSpec::SiteDown(_)
                | FaultKindSpec::ReplicaDown(_)
        )
    }

    /// Whether it has a list of locations that can fail independently (`each`).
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

/// Two endpoints, each a location, a list, or a group: `"edges"`, `"replicas"` or a region such as
/// `"europe"`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EndpointsSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Affect only messages from `from` to `to`. By default both directions are affected.
    #[serde(default)]
    pub(crate) one_way: bool,
}

/// A link with additional delay.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SlowLinkSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Affect only messages from `from` to `to`. By default both directions are affected.
    #[serde(default)]
    pub(crate) one_way: bool,
    /// Delay added to each message.
    pub(crate) added: Option<Duration>,
    /// Delay multiplier, 1 to 1,000,000; `added` is added afterward.
    pub(crate) factor: Option<f64>,
}

/// A link that loses messages.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LossyLinkSpec {
    /// One endpoint; any location by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// The other endpoint; any location by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Affect only messages from `from` to `to`. By default both directions are affected.
    #[serde(default)]
    pub(crate) one_way: bool,
    /// Fraction of messages that are lost.
    pub(crate) share: Probability,
}

/// Locations that a fault affects.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LocationListSpec {
    /// The locations: one, a list, or a group: `"edges"`, `"replicas"` or a region such as
    /// `"europe"`.
    pub(crate) at: Spanned<LocationNames>,
}

/// Locations that are down.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteDownSpec {
    /// The locations: one, a list, or a group: `"edges"`, `"replicas"` or a region such as
    /// `"europe"`.
    #[schemars(extend("x-replaces" = ["any_of"]))]
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// Instead of `at`: tries each entry of a list, or each member of a group such as `"replicas"`,
    /// in turn. The worst result counts.
    #[schemars(extend("x-replaces" = ["at"]))]
    pub(crate) any_of: Option<Spanned<LocationNames>>,
    /// What happens to the data of replicas there.
    #[serde(default)]
    pub(crate) disk: DiskState,
    /// What happens to requests of clients there.
    #[serde(default)]
    pub(crate) clients: SiteClients,
    /// Only the caches and client endpoints are down; replicas keep working. False by default.
    #[serde(default)]
    pub(crate) caches_only: bool,
}

/// Locations that are slow.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SlowSiteSpec {
    /// The locations: one, a list, or a group: `"edges"`, `"replicas"` or a region such as
    /// `"europe"`.
    pub(crate) at: Spanned<LocationNames>,
    /// Delay added to all outgoing messages, including responses to clients.
    pub(crate) added: Option<Duration>,
    /// Service time multiplier, 1 to 1,000,000, for requests that servers start during the fault.
    pub(crate) factor: Option<f64>,
}

/// Clock errors. They add to the errors that `conflicts` sets for all clocks.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClockFaultSpec {
    /// The locations: one, a list, or a group: `"edges"`, `"replicas"` or a region such as
    /// `"europe"`.
    pub(crate) at: Spanned<LocationNames>,
    /// Step forward: the clocks jump ahead by this amount.
    pub(crate) ahead: Option<Duration>,
    /// Step back: the clocks jump back by this amount.
    pub(crate) behind: Option<Duration>,
    /// Drift in parts per million, −1,000,000 to 1,000,000. With a negative drift, the clocks run
    /// slow.
    pub(crate) drift_ppm: Option<f64>,
}

/// Paused change streams.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PausedChangesSpec {
    /// The namespaces that receive the paused streams.
    pub(crate) namespaces: Vec<Spanned<String>>,
}

/// Replicas that are down. They do not store writes, serve reads or coordinate requests.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReplicaDownSpec {
    /// The locations of the replicas: one, a list, or a group such as `"europe"`. All replicas by
    /// default.
    #[schemars(extend("x-replaces" = ["any_of"]))]
    pub(crate) at: Option<Spanned<LocationNames>>,
    /// Instead of `at`: tries each entry of a list, or each member of a group such as `"replicas"`,
    /// in turn. The worst result counts.
    #[schemars(extend("x-replaces" = ["at"]))]
    pub(crate) any_of: Option<Spanned<LocationNames>>,
    /// The namespaces whose replicas are down; all by default.
    pub(crate) namespaces: Option<Vec<Spanned<String>>>,
    /// What happens to the data of the replicas; kept by default.
    #[serde(default)]
    pub(crate) disk: DiskState,
}

/// A store that returns errors.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StoreErrorsSpec {
    /// The namespaces whose replicas return errors.
    pub(crate) namespaces: Vec<Spanned<String>>,
    /// Fraction of requests that fail, each independently; all by default.
    #[serde(default = "defaults::all")]
    pub(crate) share: Probability,
}
