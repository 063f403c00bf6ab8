//! The load of all resources, as one pass through a trial has measured it.

use std::collections::BTreeMap;

use edgelag_base::{LocationIx, NamespaceIx, StationIx};
use edgelag_model::case::Case;
use edgelag_model::quota::{PartitionLimit, QuotaRequest, QuotaSpec};

use crate::full_load::measured::{Factor, Measured};
use crate::full_load::partitions::Partitions;
use crate::full_load::queue::Queue;
use crate::server::link::LinkDemand;
use crate::trial::congestion::Resource;
use crate::trial::demand::Requests;
use crate::world::World;

/// The measurements of one pass.
#[derive(Default)]
pub(super) struct Loads {
    bins: usize,
    stations: Vec<Requests>,
    links: Vec<LinkDemand>,
    quotas: BTreeMap<NamespaceIx, Partitions>,
}

impl Loads {
    /// Takes the measurements from a world that has run.
    pub(super) fn take(world: &mut World) -> Loads {
        let trial = world.context.trial;
        let Some(full_load) = &trial.full_load else {
            return Loads::default();
        };
        let bins = full_load.grid.bins.len();

        let mut quotas = BTreeMap::new();
        for group in &mut world.groups {
            if let Some(quota) = group.spec.quota.filter(QuotaSpec::limits_partitions) {
                let requests = std::mem::take(&mut group.quota_demand);
                let partitions = Partitions::new(trial, group.index, quota, requests, bins);
                quotas.insert(group.index, partitions);
            }
        }

        Loads {
            bins,
            stations: world.stations.take_demands(),
            links: world.stations.take_link_demands(),
            quotas,
        }
    }

    /// All resources that need the full load. They are the same in all passes.
    pub(super) fn resources(&self) -> Vec<Resource> {
        let stations = (0..self.stations.len()).map(StationIx::from_position);
        let links = (0..self.links.len()).map(LocationIx::from_position);

        let mut resources: Vec<Resource> = stations.map(Resource::Servers).collect();
        resources.extend(links.map(Resource::Link));
        for (&namespace, partitions) in &self.quotas {
            for partition in partitions.shared() {
                resources.extend(PartitionLimit::ALL.map(|limit| Resource::Quota {
                    namespace,
                    partition,
                    limit,
                }));
            }
        }
        resources
    }

    /// One of the [resources](Loads::resources) and its requests; `None` if it is unlimited.
    pub(super) fn of<'a>(
        &self,
        case: &'a Case,
        resource: Resource,
    ) -> Option<(Queue<'a>, Measured)> {
        match resource {
            Resource::Servers(index) => {
                let station = &case.stations[index];
                let queue = Queue::for_servers(station, station.servers?);
                let mut measured = Measured::new(self.bins);
                measured.add(&self.stations[index], Factor::new(1.0));
                Some((queue, measured))
            }
            Resource::Link(at) => {
                let bandwidth = case.bandwidth(at)?;
                let LinkDemand { bits, sizes } = &self.links[at];
                let values_per_bit = sizes.count() as f64 / sizes.sum().max(1) as f64;
                let mut measured = Measured::new(self.bins);
                measured.add(bits, Factor::new(values_per_bit));
                Some((Queue::for_link(bandwidth, sizes), measured))
            }
            Resource::Quota {
                namespace,
                partition,
                limit,
            } => {
                let queue = Queue::for_quota(case.namespaces[namespace].quota?.rate_of(limit)?);
                let mut measured = self.quotas[&namespace].measured(partition);
                for request in [QuotaRequest::Read, QuotaRequest::Write] {
                    if !limit.applies_to(request) {
                        measured.forget(request as usize);
                    }
                }
                Some((queue, measured))
            }
        }
    }
}
