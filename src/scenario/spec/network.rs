//! Schema for the `[network]` table.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Spanned};
use edgelag_model::network::{GeoSpec, LegsSpec};

use crate::spec::locations::LocationNames;

/// Network latency between locations.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NetworkSpec {
    /// Round-trip time between two locations, split evenly between the two directions. By default
    /// estimated from geographic distance over a backbone, or 0 if `legs` is set.
    pub(crate) rtt: Option<Spanned<RttSpec>>,
    /// Random delay added to each message. By default log-normal with a median of 0.1 ms and sigma
    /// 0.9 if the round-trip time is geographic, otherwise none.
    pub(crate) jitter: Option<Dist<Duration>>,
    /// One-way delays for each leg of an operation. They apply to all pairs of locations.
    pub(crate) legs: Option<LegsSpec>,
    /// Per-leg delays for specific pairs of locations. The last matching entry wins.
    #[serde(default)]
    pub(crate) link: Vec<LinkSpec>,
}

/// Source of the round-trip time between two locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum RttSpec {
    /// Estimates round-trip times from each location's coordinates.
    Geo(GeoSpec),
    /// Loads round-trip times from a CSV file, given as a path relative to the scenario. The file
    /// has either the columns `from`, `to`, and `rtt_ms` (or percentiles such as `p50_ms`), or
    /// location names in its first row and column.
    Matrix(String),
    /// Lists a round-trip time for each pair of locations, in either order:
    /// `between.FRA.SIN = "160ms"`. The one-way delay is half the round-trip time.
    Between(IndexMap<String, IndexMap<String, Dist<Duration>>>),
    /// Uses one round-trip time for all pairs of distinct locations, and 0 within a location.
    Constant(Duration),
}

/// Per-leg delays between specific locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LinkSpec {
    /// Locations that send the request (the requester or the coordinator); all by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Locations that send the response (the coordinator or a replica); all by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// One-way delay for each leg on this link.
    pub(crate) legs: Spanned<LegsSpec>,
}
