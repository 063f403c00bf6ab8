//! Schema for `[site.NAME]` tables, which configure servers, bandwidth, and cache capacity per
//! location.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Bandwidth, Duration, Spanned};
use edgelag_model::cache::Capacity;
use edgelag_model::station::{ServiceKind, ServiceSpec, ServiceTable};

use crate::spec::locations::LocationNames;

/// Per-location settings. At the selected locations, each key takes precedence over namespace
/// settings and earlier site tables. If sites set both `concurrency` and `service` for a location,
/// all namespaces share one server pool there.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteSpec {
    /// Locations to configure: a name, a list, or a group (`"all"`, `"edges"`, `"replicas"`, or a
    /// region such as `"europe"`).
    pub(crate) at: Spanned<LocationNames>,
    /// Number of concurrent requests, 1 to 1,000,000. With `service`, this sizes the server pool
    /// that all namespaces share. Otherwise, it overrides each local replica's `concurrency`.
    pub(crate) concurrency: Option<Spanned<u32>>,
    /// One service time for all request types, or a table of times by type. Types missing from the
    /// table use their namespace's service times and servers.
    pub(crate) service: Option<Spanned<ServiceSpec<SiteService>>>,
    /// Maximum queue length for the shared server pool, or for each local replica if there is no
    /// pool. A full queue rejects new requests.
    pub(crate) queue: Option<Spanned<u32>>,
    /// Egress bandwidth for values sent to clients, such as `"1Gbit/s"`; unlimited by default.
    pub(crate) bandwidth: Option<Spanned<Bandwidth>>,
    /// Size of each location's edge cache and upper cache, split evenly across sub-caches. All
    /// namespaces that use a cache share its capacity.
    pub(crate) capacity: Option<Spanned<Capacity>>,
}

/// Service times by request type.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteService {
    /// Time to serve a hit in an edge or upper cache.
    hit: Option<Dist<Duration>>,
    /// Time to store a fetched value in an edge or upper cache.
    fill: Option<Dist<Duration>>,
    /// Time to read from a replica.
    read: Option<Dist<Duration>>,
    /// Time to store a write at a replica.
    write: Option<Dist<Duration>>,
}

impl ServiceTable for SiteService {
    const KINDS: &[ServiceKind] = &ServiceKind::ALL;

    fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>> {
        match kind {
            ServiceKind::Hit => self.hit.as_ref(),
            ServiceKind::Fill => self.fill.as_ref(),
            ServiceKind::ReplicaRead => self.read.as_ref(),
            ServiceKind::ReplicaWrite => self.write.as_ref(),
        }
    }
}
