//! `[site.NAME]` tables: servers, links and cache capacity of locations, as written.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Bandwidth, Duration, Spanned};
use edgelag_model::cache::Capacity;
use edgelag_model::station::{ServiceKind, ServiceSpec, ServiceTable};

use crate::spec::locations::LocationNames;

/// Settings by location. Each key overrides the same key of the namespaces and of earlier tables at
/// these locations. Where sites set both `concurrency` and `service`, all namespaces share those
/// servers.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteSpec {
    /// The locations: one, a list, or a group: `"all"`, `"edges"`, `"replicas"` or a region such
    /// as `"europe"`.
    pub(crate) at: Spanned<LocationNames>,
    /// Number of concurrent requests, 1 to 1,000,000. With `service`, these servers do that work
    /// for all namespaces. Without it, this overrides `concurrency` of each replica here.
    pub(crate) concurrency: Option<Spanned<u32>>,
    /// Service time of all kinds of work, or a table with times for some kinds. Other kinds keep
    /// the times and the servers of their namespace.
    pub(crate) service: Option<Spanned<ServiceSpec<SiteService>>>,
    /// Maximum number of requests queued for the shared servers, or else for each replica here.
    /// Further requests are rejected.
    pub(crate) queue: Option<Spanned<u32>>,
    /// Egress bandwidth for values sent to clients, such as `"1Gbit/s"`; unlimited by default.
    pub(crate) bandwidth: Option<Spanned<Bandwidth>>,
    /// Capacity of the edge cache and of the upper cache at each location, divided equally among
    /// sub-caches. All namespaces cached there share it.
    pub(crate) capacity: Option<Spanned<Capacity>>,
}

/// Service times by kind of work.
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
