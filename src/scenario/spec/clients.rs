//! Parts of `[client.NAME]` tables: flash crowds, sessions, tokens and weights, as written.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_core::base::{Probability, Rate, Span, Spanned, defaults};
use edgelag_core::dist::Dist;
use edgelag_core::model::workload::PopularitySpec;

/// A flash crowd: reads one key for a limited time, in addition to all other traffic.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FlashSpec {
    /// Number of the key that the crowd reads. Keys are numbered from 0, the most popular one.
    pub(crate) key: u32,
    /// Start, from the beginning of a trial.
    pub(crate) at: Span,
    /// Duration, including both ramps.
    #[serde(rename = "for")]
    pub(crate) lasting: Span,
    /// Time in which the traffic rises linearly at the start, and falls at the end; 0s by default.
    #[serde(default)]
    pub(crate) ramp: Span,
    /// Peak read rate as a multiple of the clients' mean read rate; 1 or more. Set either `factor`
    /// or `extra`.
    pub(crate) factor: Option<f64>,
    /// Additional reads per second at the peak, at each location. Set either `factor` or `extra`.
    pub(crate) extra: Option<Rate>,
}

/// Keys that clients use in their own way. Number and sizes of the keys are those of the namespace.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientKeysSpec {
    /// How these operations are distributed over the keys; as in the namespace by default.
    pub(crate) popularity: Option<PopularitySpec>,
    /// Whether the keys are popular in a random order of their own, which each trial draws anew. If
    /// false, the first keys are the most popular ones, as in the namespace. False by default.
    #[serde(default)]
    pub(crate) shuffled: bool,
    /// For keys that belong to users, such as preferences: the share of the operations at each
    /// location on keys of users who live there. The other operations use any key. Each location
    /// has keys in proportion to its operations, and `popularity` applies among the keys of a
    /// location. By default, all locations use the same keys.
    pub(crate) at_home: Option<Probability>,
}

/// User sessions. Each read is checked against what its user has read and written before (session
/// guarantees).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SessionsSpec {
    /// Number of users at each location of the population, 1 to 10,000,000. Each operation belongs
    /// to a random one of them.
    pub(crate) users: Spanned<u32>,
    /// Probability that an operation enters at another location of the population than the user's
    /// current one, chosen at random; 0 by default.
    #[serde(default = "never")]
    pub(crate) route_change: Spanned<Probability>,
    /// Whether the user stays at the new location until the next change. If false, only that one
    /// operation enters there. True by default.
    #[serde(default = "defaults::yes")]
    pub(crate) sticky: bool,
    /// An additional read after each write of a user, as from another device; none by default.
    pub(crate) read_back: Option<Spanned<ReadBackSpec>>,
}

fn never() -> Spanned<Probability> {
    Spanned::new(0..0, Probability::ZERO)
}

/// A read of the same key after each write of a user, for example in another application in another
/// city. It adds to the arrivals and does not move the user.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReadBackSpec {
    /// Location where the read enters.
    pub(crate) at: Spanned<String>,
    /// Delay between the answer to the write and the read.
    pub(crate) after: Dist<Span>,
}

/// How the traffic of a population is distributed over its locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum WeightsSpec {
    /// Weight of each location, by name. Weights need not add up to 1.
    Each(IndexMap<Spanned<String>, f64>),
    /// In proportion to the metropolitan population of each location, which must be a built-in edge
    /// city. Locations in the same area share its population.
    Population,
}
