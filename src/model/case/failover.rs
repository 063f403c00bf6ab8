//! Determines where clients fail over to when their location is down.

use edgelag_base::{LocationIx, NamespaceIx};

use crate::case::Case;
use crate::faults::{FaultEffect, SiteClients};

impl<P> Case<P> {
    /// Iterates over a namespace's client and standby locations. May yield duplicates.
    pub fn entry_locations(&self, index: NamespaceIx) -> impl Iterator<Item = LocationIx> + Clone {
        let homes = self.clients(index).flat_map(|clients| &clients.at);
        homes.chain(&self.namespaces[index].standby).copied()
    }

    /// Computes each namespace's [`standby`](crate::case::Namespace::standby) locations and adds
    /// them to the locations where write visibility is measured.
    pub fn add_standby_locations(&mut self) {
        for index in self.namespace_indices() {
            let standby = self.standby_locations(index);
            let namespace = &mut self.namespaces[index];
            namespace.visibility.readers.extend(&standby);
            namespace.visibility.readers.sort_unstable();
            namespace.standby = standby;
        }
    }

    fn standby_locations(&self, index: NamespaceIx) -> Vec<LocationIx> {
        let namespace = &self.namespaces[index];
        let homes: Vec<LocationIx> = self.entry_locations(index).collect();
        let data_replicas = namespace
            .placement
            .replicas()
            .filter(|&replica| !namespace.policy.is_arbiter(replica));
        let regions = data_replicas
            .map(|replica| namespace.placement.enclosing_location(replica))
            .collect::<Vec<_>>();

        // Ignore outages at locations this namespace doesn't use, so they can't change its results.
        let is_used = |at: &LocationIx| homes.contains(at) || regions.contains(at);
        let relevant_faults = self.faults.iter().filter(|fault| match &fault.effect {
            FaultEffect::Site { at, .. } => at.iter().any(is_used),
            _ => true,
        });
        let has_several_faults = relevant_faults.count() > 1;

        let mut targets = Vec::new();
        for fault in &self.faults {
            let FaultEffect::Site {
                at: down_locations,
                clients: SiteClients::NextNearest,
                ..
            } = &fault.effect
            else {
                continue;
            };

            for &home in down_locations.iter().filter(|at| homes.contains(at)) {
                // With multiple faults, the nearest location may be unavailable too.
                let is_up = |at: &LocationIx| !down_locations.contains(at);
                if has_several_faults {
                    targets.extend(regions.iter().copied().filter(is_up));
                    break;
                }

                let candidates = homes.iter().chain(&regions).copied().filter(is_up);
                targets.extend(candidates.min_by_key(|&other| self.distance_key(home, other)));
            }
        }

        targets.sort_unstable();
        targets.dedup();
        targets.retain(|at| !homes.contains(at));
        targets
    }
}
