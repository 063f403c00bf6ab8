//! Looks up the finite resources at each location: servers, network links, and cache capacity.

use edgelag_base::{Bandwidth, LocationIx, NamespaceIx, StationIx};

use super::{Case, Namespace};
use crate::cache::{Capacity, CapacityLimit, Tier};
use crate::station::{ServerRole, ServiceKind, StationOwner};

impl ServerRole {
    /// Returns the server role for `tier`, or `None` for local caches, which run in-process.
    pub fn from_tier(tier: Tier) -> Option<ServerRole> {
        match tier {
            Tier::Local => None,
            Tier::Edge => Some(ServerRole::Edge),
            Tier::Upper => Some(ServerRole::Upper),
        }
    }

    /// Returns the role's cache tier, or `None` for replicas.
    pub fn tier(self) -> Option<Tier> {
        match self {
            ServerRole::Replicas => None,
            ServerRole::Edge => Some(Tier::Edge),
            ServerRole::Upper => Some(Tier::Upper),
        }
    }
}

/// Maps each server role and service kind to a station (server pool), for one namespace at one
/// location.
#[derive(Clone, Copy, Debug, Default)]
pub struct StationTable([[Option<StationIx>; ServiceKind::ALL.len()]; ServerRole::ALL.len()]);

impl StationTable {
    /// Assigns `station` to handle `kind` work for `role`.
    pub fn assign(&mut self, role: ServerRole, kind: ServiceKind, station: StationIx) {
        self.0[role as usize][kind as usize] = Some(station);
    }
}

/// The sizing of a bounded cache tier at one location.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LimitedCaches {
    /// The number of independent caches (sub-caches) at the location.
    pub count: u16,
    /// The capacity per sub-cache.
    pub capacity: Capacity,
    /// The estimated number of entries that fit in one sub-cache, capped at the key count.
    pub entries: f64,
    /// Whether all namespaces at the location share the caches, which happens when a `site` table
    /// sets the capacity.
    pub is_shared: bool,
}

/// A namespace's bounded edge and upper caches at one location.
#[derive(Clone, Copy, Debug, Default)]
pub struct LimitedTiers {
    edge: Option<LimitedCaches>,
    upper: Option<LimitedCaches>,
}

impl LimitedCaches {
    /// Splits `total` across the sub-caches of a tier shared by `namespaces`. Returns `None` if the
    /// list is empty or its first namespace lacks the tier.
    fn new(total: Capacity, tier: Tier, namespaces: &[&Namespace]) -> Option<LimitedCaches> {
        let count = namespaces.first()?.tier(tier)?.sub_caches;
        // Local cache capacity is per process, so it isn't split.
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
    /// Returns the station that handles `kind` work for `role` at a location, or `None` if the work
    /// has no service time.
    #[inline]
    pub fn station(
        &self,
        role: ServerRole,
        kind: ServiceKind,
        at: LocationIx,
    ) -> Option<StationIx> {
        self.stations.get(at.index())?.0[role as usize][kind as usize]
    }

    /// Returns the station that serves replica reads at a location, if any.
    pub fn read_station(&self, at: LocationIx) -> Option<StationIx> {
        self.station(ServerRole::Replicas, ServiceKind::ReplicaRead, at)
    }

    /// Returns the sizing of `tier` at a location, or `None` if the tier is absent or unbounded.
    pub fn limited_caches(&self, tier: Tier, at: LocationIx) -> Option<LimitedCaches> {
        match tier {
            Tier::Local => self.dedicated_limited_caches(tier),
            Tier::Edge => self.limited_tiers.get(at.index())?.edge,
            Tier::Upper => self.limited_tiers.get(at.index())?.upper,
        }
    }

    /// Returns the sizing of `tier` from the namespace's capacity setting, ignoring any `site`
    /// override.
    pub fn dedicated_limited_caches(&self, tier: Tier) -> Option<LimitedCaches> {
        let capacity = self.tier(tier)?.capacity.as_ref()?;
        LimitedCaches::new(*capacity.get_ref(), tier, &[self])
    }

    /// Returns true if the namespace has a bounded edge cache at any location.
    pub fn has_limited_edge_caches(&self) -> bool {
        self.limited_tiers.iter().any(|tiers| tiers.edge.is_some())
    }
}

impl Case {
    /// Returns true if requests can queue for a server or a link.
    pub fn has_queues(&self) -> bool {
        self.limited_stations().next().is_some() || !self.bandwidths.is_empty()
    }

    /// Returns true if the case models any service times or bandwidth limits.
    pub fn has_stations_or_links(&self) -> bool {
        !self.stations.is_empty() || !self.bandwidths.is_empty()
    }

    /// Returns a location's link bandwidth, or `None` if it's unlimited.
    #[inline]
    pub fn bandwidth(&self, at: LocationIx) -> Option<Bandwidth> {
        *self.bandwidths.get(at.index())?
    }

    /// Returns the locations that report egress because they have a station or a bandwidth limit.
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

    /// Iterates over the concurrency-limited stations, each with its total concurrency across
    /// machines.
    pub fn limited_stations(&self) -> impl Iterator<Item = (StationIx, u32)> {
        let stations = self.stations.iter().enumerate();
        stations.filter_map(|(position, station)| {
            Some((
                StationIx::from_position(position),
                station.concurrency? * station.sharding.machines,
            ))
        })
    }

    /// Formats a station's name to complete the phrase "the servers of …".
    pub fn station_name(&self, station: StationIx) -> String {
        let station = &self.stations[station];
        let location = &self.locations[station.at].label;
        let StationOwner::Namespace(namespace, role) = station.owner else {
            return location.clone();
        };

        let namespace = (self.namespaces.len() > 1).then(|| &self.namespaces[namespace].name);
        match (role.tier().map(Tier::name), namespace) {
            (Some(tier), Some(name)) => format!("the {tier} cache of `{name}` in {location}"),
            (Some(tier), None) => format!("the {tier} cache in {location}"),
            (None, Some(name)) => format!("`{name}` in {location}"),
            (None, None) => location.clone(),
        }
    }

    /// Returns the concurrency-limited stations that serve the namespace's replica at a location.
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

    /// Returns true if any edge or upper cache is bounded.
    pub fn has_limited_caches(&self) -> bool {
        let mut namespaces = self.namespaces.iter();
        namespaces.any(|namespace| !namespace.limited_tiers.is_empty())
    }

    /// Returns true if any location has a cache capacity that its namespaces share.
    pub fn has_shared_caches(&self) -> bool {
        !self.capacities.is_empty()
    }
}

impl<P> Case<P> {
    /// Returns the sorted locations where a namespace has `role` servers. Edge caches, if
    /// configured, run wherever the namespace has clients or probes.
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

    /// Returns the namespaces that have `role` servers, indexed by location.
    pub fn namespaces_by_host(&self, role: ServerRole) -> Vec<Vec<NamespaceIx>> {
        let mut by_host = vec![Vec::new(); self.locations.len()];
        for index in self.namespace_indices() {
            for at in self.hosts(index, role) {
                by_host[at].push(index);
            }
        }
        by_host
    }

    /// Populates [`Namespace::limited_tiers`]. A location's shared capacity overrides the per-tier
    /// settings.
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

    /// Returns the sizing of the caches that `tenants` share, or `None` if the location has no
    /// shared capacity.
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
