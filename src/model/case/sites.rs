//! Servers, links and limited caches of locations.

use edgelag_base::{Bandwidth, LocationIx, NamespaceIx};

use super::{Case, Namespace};
use crate::cache::{Capacity, Limit, TierSpec};
use crate::site::StationSpec;

/// Servers, link and cache capacity of one location.
#[derive(Clone, Debug, Default)]
pub struct Site {
    /// Its servers and their queue, which queueing theory calls a *station*; `None` if no request
    /// takes time.
    pub station: Option<StationSpec>,
    /// The link for values sent to clients; `None` if its bandwidth is unlimited.
    pub bandwidth: Option<Bandwidth>,
    /// Capacity of each cache, until it is moved to [`Case::capacities`].
    pub cache: Option<Capacity>,
}

impl Site {
    /// The parts that it sets.
    pub fn parts(&self) -> Vec<SitePart> {
        let mut parts = Vec::new();
        if self.station.is_some() {
            parts.push(SitePart::Servers);
        }
        if self.bandwidth.is_some() {
            parts.push(SitePart::Bandwidth);
        }
        if self.cache.is_some() {
            parts.push(SitePart::Cache);
        }
        parts
    }

    /// Takes the parts that `later` sets, and keeps the others.
    pub fn update(&mut self, later: &Site) {
        for part in later.parts() {
            match part {
                SitePart::Servers => self.station.clone_from(&later.station),
                SitePart::Bandwidth => self.bandwidth = later.bandwidth,
                SitePart::Cache => self.cache = later.cache,
            }
        }
    }
}

/// What a `[site]` table sets as a whole. Each part of a location can come from another table.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SitePart {
    /// The keys `servers`, `service` and `queue`.
    Servers,
    /// The key `bandwidth`.
    Bandwidth,
    /// The table `cache`.
    Cache,
}

/// A part of a `[site]` table that a later table replaces at a location, perhaps by mistake.
#[derive(Clone, Debug)]
pub struct ReplacedTable {
    /// A location that both tables name.
    pub at: LocationIx,
    /// The part that both tables set.
    pub part: SitePart,
    /// The name of the earlier table.
    pub name: String,
    /// The name of the later table.
    pub by: String,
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
}

/// The caches of limited capacity at one location.
#[derive(Clone, Copy, Debug, Default)]
pub struct LimitedTiers {
    edge: Option<LimitedCaches>,
    upper: Option<LimitedCaches>,
}

impl LimitedCaches {
    /// Divides the capacity of a location among the sub-caches that these namespaces share. `None`
    /// if there are no namespaces.
    fn new(total: Capacity, cached: &[(&Namespace, &TierSpec)]) -> Option<LimitedCaches> {
        let (_, rules) = cached.first()?;
        let count = rules.sub_caches;
        let limit = match total.limit {
            Limit::Bytes(bytes) => Limit::Bytes(bytes / u64::from(count)),
            Limit::Entries(entries) => Limit::Entries(entries / u64::from(count)),
        };

        let mut all_keys = 0.0;
        let mut all_bytes = 0.0;
        for (namespace, _) in cached {
            let keys = namespace.catalogue.count() as f64;
            all_keys += keys;
            all_bytes += keys * namespace.catalogue.mean_size();
        }

        let mean_size = (all_bytes / all_keys).max(1.0);
        let fitting_entries = match limit {
            Limit::Bytes(bytes) => bytes as f64 / mean_size,
            Limit::Entries(entries) => entries as f64,
        };

        Some(LimitedCaches {
            count,
            capacity: Capacity { limit, ..total },
            entries: fitting_entries.min(all_keys),
        })
    }
}

impl Case {
    /// The servers of a location, if it has any.
    pub fn station(&self, at: LocationIx) -> Option<&StationSpec> {
        let site = self.sites.get(at.index())?.as_ref()?;
        site.station.as_ref()
    }

    /// The number of servers that work for the replicas at a location; `None` if neither their
    /// reads nor their writes take time, so that they answer any load.
    pub fn servers_of_replicas(&self, at: LocationIx) -> Option<u32> {
        let station = self.station(at)?;
        let service = &station.service;
        let takes_time = service.replica_read.is_some() || service.replica_write.is_some();
        takes_time.then_some(station.servers)
    }

    /// The namespaces with edge caches at a location, with their rules. A namespace has such caches
    /// wherever its clients or probes are.
    pub fn edges_at(&self, location: LocationIx) -> Vec<(&Namespace, &TierSpec)> {
        let mut cached = Vec::new();
        for (index, namespace) in self.namespaces.iter().enumerate() {
            let Some(rules) = &namespace.edge else {
                continue;
            };

            let has_clients = self
                .clients(NamespaceIx::from_position(index))
                .any(|population| population.at.contains(&location));
            if has_clients || namespace.visibility.reads_at(location) {
                cached.push((namespace, rules));
            }
        }
        cached
    }

    /// The namespaces with upper caches at a location, with their rules.
    pub fn uppers_at(&self, location: LocationIx) -> Vec<(&Namespace, &TierSpec)> {
        let mut cached = Vec::new();
        for namespace in &self.namespaces {
            if let Some(upper) = &namespace.upper
                && upper.at.contains(&location)
            {
                cached.push((namespace, &upper.rules));
            }
        }
        cached
    }

    /// Whether any location limits the capacity of its caches.
    pub fn limits_caches(&self) -> bool {
        !self.capacities.is_empty()
    }

    /// The edge caches of a location, if it has any and their capacity is limited.
    pub fn limited_edge(&self, location: LocationIx) -> Option<LimitedCaches> {
        self.limited_tiers.get(location.index())?.edge
    }

    /// The upper caches of a location, if it has any and their capacity is limited.
    pub fn limited_upper(&self, location: LocationIx) -> Option<LimitedCaches> {
        self.limited_tiers.get(location.index())?.upper
    }

    /// Computes [`Case::limited_tiers`], which reads all namespaces for each location.
    pub fn divide_capacities(&self) -> Vec<LimitedTiers> {
        let mut limited = vec![LimitedTiers::default(); self.capacities.len()];
        for (position, &capacity) in self.capacities.iter().enumerate() {
            let Some(capacity) = capacity else {
                continue;
            };

            let at = LocationIx::from_position(position);
            limited[position] = LimitedTiers {
                edge: LimitedCaches::new(capacity, &self.edges_at(at)),
                upper: LimitedCaches::new(capacity, &self.uppers_at(at)),
            };
        }
        limited
    }
}
