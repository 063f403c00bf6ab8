//! The network as written in a scenario: `[network]`.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Spanned};
use edgelag_model::network::{GeoSpec, LegsSpec};

use crate::spec::locations::LocationNames;

/// Delays between locations.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NetworkSpec {
    /// Round-trip time between two locations; each direction takes half. By default geographic over
    /// a backbone, or 0 if `legs` is set.
    pub(crate) rtt: Option<Spanned<RttSpec>>,
    /// Random delay added to each message. By default log-normal with a median of 0.1 ms and sigma
    /// 0.9 if the round-trip time is geographic, otherwise none.
    pub(crate) jitter: Option<Dist<Duration>>,
    /// Delays between any two locations, by leg of an exchange.
    pub(crate) legs: Option<LegsSpec>,
    /// Delays between specific locations, by leg. If several entries match, the last one applies.
    #[serde(default)]
    pub(crate) link: Vec<LinkSpec>,
}

/// Source of the round-trip time between two locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum RttSpec {
    /// From the geographic coordinates of the locations.
    Geo(GeoSpec),
    /// From a CSV file with the columns `from`, `to` and `rtt_ms` or percentiles such as `p50_ms`,
    /// or with the locations in its first row and column. Its path is relative to the scenario.
    Matrix(String),
    /// One round-trip time for each pair of locations, in either order: `between.FRA.SIN =
    /// "160ms"`. Each message takes half of the round-trip time.
    Between(IndexMap<String, IndexMap<String, Dist<Duration>>>),
    /// The same round-trip time between any two different locations, and 0 within one location.
    Constant(Duration),
}

/// Delays by leg, for exchanges between specific locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LinkSpec {
    /// Locations that start the exchange (the requester, or the coordinator); all by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Locations that respond (the coordinator, or a replica); all by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Delays by leg.
    pub(crate) legs: Spanned<LegsSpec>,
}
