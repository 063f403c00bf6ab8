//! `[site.NAME]` tables: servers, links and cache capacity of locations, as written.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bandwidth, Bytes, Spanned};
use edgelag_model::cache::EvictionSpec;
use edgelag_model::site::ServiceTimes;

use crate::spec::locations::LocationNames;

/// Servers, link and cache capacity of locations. If several tables name a location, each of the
/// three comes from the last table that sets it.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteSpec {
    /// The locations: one, a list, or a group: `"all"`, `"edges"`, `"replicas"` or a region such
    /// as `"europe"`.
    pub(crate) at: Spanned<LocationNames>,
    /// Number of requests served at the same time (threads or machines), 1 to 1,000,000; 1 by
    /// default.
    pub(crate) servers: Option<Spanned<u32>>,
    /// Service time of each kind of request. Kinds without a service time take no time and do not
    /// wait.
    pub(crate) service: Option<Spanned<ServiceTimes>>,
    /// Maximum number of waiting requests, excluding the requests that are being served. Further
    /// requests are rejected. Unlimited by default.
    pub(crate) queue: Option<Spanned<u32>>,
    /// Bandwidth of the link for values sent to clients, such as `"1Gbit/s"`; unlimited by default.
    pub(crate) bandwidth: Option<Spanned<Bandwidth>>,
    /// Capacity of the caches; unlimited by default.
    pub(crate) cache: Option<Spanned<CapacitySpec>>,
}

/// Capacity of each cache at a location, for edge and upper caches alike. All namespaces cached
/// there share it, and it is divided equally among sub-caches. Set either `bytes` or `entries`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CapacitySpec {
    /// Maximum total size of the cached values, such as `"1GiB"`. Value sizes follow `keys.size`; a
    /// cached "not found" counts as much as the value would.
    pub(crate) bytes: Option<Spanned<Bytes>>,
    /// Maximum number of entries. With 0, these locations store nothing; concurrent misses can
    /// still share a fetch.
    pub(crate) entries: Option<Spanned<u64>>,
    /// Eviction policy of a full cache; least recently used by default.
    pub(crate) eviction: Option<Spanned<EvictionSpec>>,
}
