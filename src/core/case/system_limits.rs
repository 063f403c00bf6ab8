//! The published limits of a system, as written in `[namespace.NAME.limits]`.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{Bytes, Rate, Span};

/// Published limits of the system that stores a namespace. They do not change the simulation:
/// edgelag warns if the scenario exceeds them, and comparisons do not rank the system. Limits that
/// reject requests belong to `quota`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SystemLimits {
    /// Maximum size of all values together, such as `"5MB"`; default unlimited.
    pub data: Option<Bytes>,
    /// Maximum size of a value; default unlimited.
    pub value: Option<Bytes>,
    /// Maximum number of keys; default unlimited.
    pub keys: Option<u64>,
    /// Maximum rate of writes, updates and deletes of all clients together; default unlimited.
    pub writes: Option<Rate>,
    /// Minimum TTL of edge caches; default none.
    pub min_ttl: Option<Span>,
    /// Where the limits are published, and when.
    pub source: String,
}
