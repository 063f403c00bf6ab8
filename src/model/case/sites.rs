//! Servers, links and limited caches.

use edgelag_base::{Bandwidth, LocationIx, NamespaceIx, StationIx};

use super::{Case, Namespace};
use crate::cache::{Capacity, CapacityLimit, Tier};
use crate::station::{ServerRole, ServiceKind, StationOwner};

impl ServerRole {
    /// The role of a cache tier; `None` for local caches, which run inside the application.
    pub fn from_tier(tier: Tier) -> Option<ServerRole> {
        match tier {
            Tier::Local => None,
            Tier::Edge => Some(ServerRole::Edge),
            Tier::Upper => Some(ServerRole::Upper),
        }
    }

    /// The cache tier; `None` for replicas.
    pub fn tier(self) -> Option<Tier> {
        match self {
            ServerRole::Replicas => None,
            ServerRole::Edge => Some(Tier::Edge),
            ServerRole::Upper => Some(Tier::Upper),
        }
    }
}

/// The stations that do the work of one namespace at one location.
#[derive(Clone, Copy, Debug, Default)]
pub struct StationTable([[Option<StationIx>; ServiceKind::ALL.len()]; ServerRole::ALL.len()]);

impl StationTable {
    /// Gives a kind of work to a station.
    pub fn assign(&mut self, role: ServerRole, kind: ServiceKind, station: StationIx) {
        self.0[role as usize][kind as usize] = Some(station);
    }
}

/// The caches of one tier at one location, if their capacity is limited.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LimitedCaches {
    /// Number of sub-caches.
    pub count: u16,
    /// Capacity of each sub-cache.
    pub capacity: Capacity,
    /// Approximate number of entries that fit into each sub-cache; at most the number of keys.
    pub entries: f64,
    /// Whether they belong to a site, so that all namespaces at the location share them.
    pub is_shared: bool,
}

/// The edge and upper caches of limited capacity that a namespace uses at one location.
#[derive(Clone, Copy, Debug, Default)]
pub struct LimitedTiers {
    edge: Option<LimitedCaches>,
    upper: Option<LimitedCaches>,
}

impl LimitedCaches {
    /// Divides a capacity among the sub-caches of a tier that these namespaces use. `None` if there
    /// are no namespaces.
    fn new(total: Capacity, tier: Tier, namespaces: &[&Namespace]) -> Option<LimitedCaches> {
        let count = namespaces.first()?.tier(tier)?.sub_caches;
        // Each process has the whole capacity of a local cache.
        let parts = if tier == Tier::Local {
            1
        } else {
            u64::from(count)
        };
        let limit = match total.limit {
            CapacityLimit::Bytes(bytes) => CapacityLimit::Bytes(bytes / parts),
            CapacityLimit::Entries(entries) => CapacityLimit::Entries(entries / parts),
        };

        let mut total_keys = 0.0;
        let mut total_bytes = 0.0;
        for namespace in namespaces {
            let keys = namespace.catalog.count() as f64;
            total_keys += keys;
            total_bytes += keys * namespace.catalog.mean_size();
        }

        let mean_size = (total_bytes / total_keys).max(1.0);
        let max_entries = match limit {
            CapacityLimit::Bytes(bytes) => bytes as f64 / mean_size,
            CapacityLimit::Entries(entries) => entries as f64,
        };

        Some(LimitedCaches {
            count,
            capacity: Capacity { limit, ..total },
            entries: max_entries.min(total_keys),
            is_shared: false,
        })
    }
}

impl Namespace {
    /// The station that does a kind of work at a location; `None` if that work takes no time.
    #[inline]
    pub fn station(
        &self,
        role: ServerRole,
        kind: ServiceKind,
        at: LocationIx,
    ) -> Option<StationIx> {
        self.stations.get(at.index())?.0[role as usize][kind as usize]
    }

    /// The station that serves the reads of the replica at a location.
    pub fn read_station(&self, at: LocationIx) -> Option<StationIx> {
        self.station(ServerRole::Replicas, ServiceKind::ReplicaRead, at)
    }

    /// The caches of a tier at a location, if there are any and their capacity is limited.
    pub fn limited_caches(&self, tier: Tier, at: LocationIx) -> Option<LimitedCaches> {
        match tier {
            Tier::Local => self.dedicated_limited_caches(tier),
            Tier::Edge => self.limited_tiers.get(at.index())?.edge,
            Tier::Upper => self.limited_tiers.get(at.index())?.upper,
        }
    }

    /// The caches of a tier at any location where no site replaces them.
    pub fn dedicated_limited_caches(&self, tier: Tier) -> Option<LimitedCaches> {
        let capacity = self.tier(tier)?.capacity.as_ref()?;
        LimitedCaches::new(*capacity.get_ref(), tier, &[self])
    }

    /// Whether the capacity of its edge caches is limited at any location.
    pub fn has_limited_edge_caches(&self) -> bool {
        self.limited_tiers.iter().any(|tiers| tiers.edge.is_some())
    }
}

impl Case {
    /// Whether requests can wait for a server or a link.
    pub fn has_queues(&self) -> bool {
        self.limited_stations().next().is_some() || !self.bandwidths.is_empty()
    }

    /// Whether any request takes service time, or any link has a limited bandwidth.
    pub fn has_stations_or_links(&self) -> bool {
        !self.stations.is_empty() || !self.bandwidths.is_empty()
    }

    /// The bandwidth of the link of a location; `None` if it is unlimited.
    #[inline]
    pub fn bandwidth(&self, at: LocationIx) -> Option<Bandwidth> {
        *self.bandwidths.get(at.index())?
    }

    /// The locations whose egress is reported: those with a station or a limited link.
    pub fn locations_with_egress(&self) -> Vec<LocationIx> {
        let locations = (0..self.bandwidths.len()).map(LocationIx::from_position);
        let mut egress_locations: Vec<_> = locations
            .filter(|&at| self.bandwidth(at).is_some())
            .collect();
        egress_locations.extend(self.stations.iter().map(|station| station.at));
        egress_locations.sort_unstable();
        egress_locations.dedup();
        egress_locations
    }

    /// Iterates over the stations that can queue, with their concurrency across all machines.
    pub fn limited_stations(&self) -> impl Iterator<Item = (StationIx, u32)> {
        let stations = self.stations.iter().enumerate();
        stations.filter_map(|(position, station)| {
            Some((
                StationIx::from_position(position),
                station.concurrency? * station.sharding.machines,
            ))
        })
    }

    /// Names a station in a message, after "the servers of".
    pub fn station_name(&self, station: StationIx) -> String {
        let station = &self.stations[station];
        let location = &self.locations[station.at].name;
        let StationOwner::Namespace(namespace, role) = station.owner else {
            return location.clone();
        };

        let namespace = &self.namespaces[namespace].name;
        match role.tier() {
            Some(tier) => format!("the {} cache of `{namespace}` in {location}", tier.name()),
            None => format!("`{namespace}` in {location}"),
        }
    }

    /// Returns the stations that limit the capacity of a namespace's replica, if any do.
    pub fn replica_stations(&self, namespace: &Namespace, at: LocationIx) -> Vec<StationIx> {
        let role = ServerRole::Replicas;
        let mut stations: Vec<StationIx> = role
            .kinds()
            .into_iter()
            .filter_map(|kind| namespace.station(role, kind, at))
            .collect();
        stations.retain(|&station| self.stations[station].concurrency.is_some());
        stations.dedup();
        stations
    }

    /// The locations of the replicas or caches of a namespace, ascending. It has edge caches
    /// wherever its clients or probes are.
    pub fn hosts(&self, index: NamespaceIx, role: ServerRole) -> Vec<LocationIx> {
        let namespace = &self.namespaces[index];

        let mut hosts = Vec::new();
        match role {
            ServerRole::Replicas => hosts.extend(&namespace.placement.at),
            ServerRole::Edge if namespace.edge.is_some() => {
                hosts.extend(self.entry_locations(index));
                hosts.extend(&namespace.visibility.from);
            }
            ServerRole::Edge => {}
            ServerRole::Upper => hosts.extend(namespace.upper.iter().flat_map(|upper| &upper.at)),
        }
        hosts.sort_unstable();
        hosts.dedup();
        hosts
    }

    /// For each location, the namespaces that have replicas or caches of this role there.
    pub fn namespaces_by_host(&self, role: ServerRole) -> Vec<Vec<NamespaceIx>> {
        let mut by_host = vec![Vec::new(); self.locations.len()];
        for index in self.namespace_indices() {
            for at in self.hosts(index, role) {
                by_host[at].push(index);
            }
        }
        by_host
    }

    /// Whether the capacity of any edge or upper cache is limited.
    pub fn has_limited_caches(&self) -> bool {
        let mut namespaces = self.namespaces.iter();
        namespaces.any(|namespace| !namespace.limited_tiers.is_empty())
    }

    /// Whether any site has a capacity, which the namespaces there share.
    pub fn has_shared_caches(&self) -> bool {
        !self.capacities.is_empty()
    }

    /// Computes [`Namespace::limited_tiers`] from the capacities of sites and tiers.
    pub fn divide_capacities(&mut self) {
        for (role, tier) in [
            (ServerRole::Edge, Tier::Edge),
            (ServerRole::Upper, Tier::Upper),
        ] {
            for (position, tenants) in self.namespaces_by_host(role).into_iter().enumerate() {
                let at = LocationIx::from_position(position);
                let shared = self.shared_caches(tier, at, &tenants);

                for index in tenants {
                    let namespace = &mut self.namespaces[index];
                    let Some(caches) = shared.or_else(|| namespace.dedicated_limited_caches(tier))
                    else {
                        continue;
                    };

                    let limited = &mut namespace.limited_tiers;
                    limited.resize(self.locations.len(), LimitedTiers::default());
                    if tier == Tier::Edge {
                        limited[at].edge = Some(caches);
                    } else {
                        limited[at].upper = Some(caches);
                    }
                }
            }
        }
    }

    /// The caches that these namespaces share, if a site sets the capacity of their location.
    fn shared_caches(
        &self,
        tier: Tier,
        at: LocationIx,
        tenants: &[NamespaceIx],
    ) -> Option<LimitedCaches> {
        let capacity = (*self.capacities.get(at.index())?)?;
        let tenants: Vec<_> = tenants
            .iter()
            .map(|&index| &self.namespaces[index])
            .collect();
        Some(LimitedCaches {
            is_shared: true,
            ..LimitedCaches::new(capacity, tier, &tenants)?
        })
    }
}
