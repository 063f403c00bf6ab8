//! Servers, links and limited caches of locations.

use crate::base::{Bandwidth, LocationIx};
use crate::case::{Case, Namespace};
use crate::model::cache::{Capacity, Limit, PurgeSpec, TierSpec};
use crate::model::site::StationSpec;
use crate::model::workload::Keys;

/// Servers, link and cache capacity of one location.
#[derive(Clone, Debug)]
pub struct Site {
    /// Its servers; `None` if no request takes time.
    pub station: Option<StationSpec>,
    /// The link for values sent to clients; `None` if its bandwidth is unlimited.
    pub bandwidth: Option<Bandwidth>,
    /// Capacity of each cache, until it is moved to
    /// [`Case::capacities`](crate::case::Case::capacities).
    pub cache: Option<Capacity>,
}

/// A `[site]` table that a later one replaces at a location, perhaps by mistake.
#[derive(Clone, Debug)]
pub struct ReplacedTable {
    pub at: LocationIx,
    pub name: String,
    pub by: String,
}

impl Site {
    /// Whether another site has servers, a link or a cache capacity that this one does not set.
    pub fn lacks_keys_of(&self, other: &Site) -> bool {
        self.station.is_none() && other.station.is_some()
            || self.bandwidth.is_none() && other.bandwidth.is_some()
            || self.cache.is_none() && other.cache.is_some()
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
}

impl Case {
    /// The servers of a location, if it has any.
    pub fn station(&self, at: LocationIx) -> Option<&StationSpec> {
        self.sites.get(at.index())?.as_ref()?.station.as_ref()
    }

    /// The namespaces with edge caches at a location, with their rules.
    pub fn edges_at(&self, location: LocationIx) -> Vec<(&Namespace, &TierSpec)> {
        let uses_location = |at: usize, namespace: &Namespace| {
            let mut clients = self
                .populations
                .iter()
                .filter(|population| population.namespace.index() == at);
            clients.any(|population| population.at.contains(&location))
                || namespace.visibility.reads_at(location)
        };
        let local = self
            .namespaces
            .iter()
            .enumerate()
            .filter(|&(at, namespace)| uses_location(at, namespace));
        local
            .filter_map(|(_, namespace)| Some((namespace, namespace.edge.as_ref()?)))
            .collect()
    }

    /// The namespaces with upper caches at a location, with their rules.
    pub fn uppers_at(&self, location: LocationIx) -> Vec<(&Namespace, &TierSpec)> {
        let with_upper = self
            .namespaces
            .iter()
            .filter_map(|namespace| Some((namespace, namespace.upper.as_ref()?)));
        let local = with_upper.filter(|(_, upper)| upper.at.contains(&location));
        local
            .map(|(namespace, upper)| (namespace, &upper.rules))
            .collect()
    }

    /// Whether any location limits the capacity of its caches.
    pub fn limits_caches(&self) -> bool {
        !self.capacities.is_empty()
    }

    /// The edge caches of a location, if their capacity is limited.
    pub fn limited_edge(&self, location: LocationIx) -> Option<LimitedCaches> {
        self.limited(location, || self.edges_at(location))
    }

    /// The upper caches of a location, if their capacity is limited.
    pub fn limited_upper(&self, location: LocationIx) -> Option<LimitedCaches> {
        self.limited(location, || self.uppers_at(location))
    }

    fn limited<'a>(
        &self,
        location: LocationIx,
        cached: impl FnOnce() -> Vec<(&'a Namespace, &'a TierSpec)>,
    ) -> Option<LimitedCaches> {
        let capacity = (*self.capacities.get(location.index())?)?;
        let cached = cached();
        let count = cached.first()?.1.sub_caches;
        let limit = match capacity.limit {
            Limit::Bytes(bytes) => Limit::Bytes(bytes / u64::from(count)),
            Limit::Entries(entries) => Limit::Entries(entries / u64::from(count)),
        };
        let keys: f64 = cached
            .iter()
            .map(|(namespace, _)| namespace.catalogue.count() as f64)
            .sum();
        let value_bytes = |catalogue: &Keys| catalogue.count() as f64 * catalogue.mean_size();
        let bytes: f64 = cached
            .iter()
            .map(|(namespace, _)| value_bytes(&namespace.catalogue))
            .sum();
        let fitting_entries = match limit {
            Limit::Bytes(limit) => limit as f64 / (bytes / keys).max(1.0),
            Limit::Entries(limit) => limit as f64,
        };
        Some(LimitedCaches {
            count,
            capacity: Capacity { limit, ..capacity },
            entries: fitting_entries.min(keys),
        })
    }

    /// Whether several namespaces share limited caches and writes change these caches. Writes then
    /// have to be simulated in order of time.
    pub fn writes_share_capacity(&self) -> bool {
        let changes_by_writes = |rules: &TierSpec| {
            rules.write_through.as_f64() > 0.0
                || rules.purge.as_ref().is_some_and(PurgeSpec::arrives)
        };
        let writes_change_caches = |namespace: &Namespace| namespace.tiers().any(changes_by_writes);
        self.limits_caches()
            && self.namespaces.len() > 1
            && self.namespaces.iter().any(writes_change_caches)
    }
}
