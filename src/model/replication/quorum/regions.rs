//! Groups replicas into regions to support consistency levels like Cassandra's LOCAL_QUORUM and
//! EACH_QUORUM.

use rand::RngExt;

use edgelag_base::ReplicaIx;

use super::spec::{QuorumScope, QuorumSpec, majority};
use crate::replication::config::{ConfigError, FindLocation, replicas_named};
use crate::replication::context::PolicyContext;
use crate::replication::effect::{Message, Participant};
use crate::replication::placement::Placement;
use crate::replication::replica_op::ReplicaOp;
use crate::replication::replica_set::ReplicaSet;

/// Disjoint regions that cover all replicas, plus the rule for which regions must acknowledge a
/// write.
#[derive(Clone, Debug)]
pub(crate) struct Regions {
    /// One replica set per region.
    members: Vec<ReplicaSet>,
    /// Whether a write needs a quorum in every region rather than just the coordinator's.
    requires_all_regions: bool,
}

impl Regions {
    /// Builds and validates the regions in `spec`, defaulting to one region per location.
    pub(crate) fn new(
        spec: &QuorumSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Regions, ConfigError> {
        let members = match &spec.regions {
            Some(lists) => resolve_regions(lists, placement, find_location)?,
            None => one_region_per_location(placement),
        };

        let count = placement.count();
        let assigned_count: u16 = members.iter().map(|region| region.count()).sum();
        if assigned_count != count {
            let unassigned = count - assigned_count;
            let problem = format!(
                "{unassigned} of {count} replicas are in no region; add their locations to `regions`"
            );
            return Err(ConfigError::new("regions", problem));
        }

        let regions = Regions {
            members,
            requires_all_regions: spec.scope == QuorumScope::Each,
        };
        spec.check_sizes(
            regions.smallest_size(),
            "the number of replicas in the smallest region",
        )?;
        Ok(regions)
    }

    /// Returns the per-region majority size. Fails if that size differs between regions.
    pub(super) fn majority(&self) -> Result<u16, ConfigError> {
        let smallest = majority(self.smallest_size());
        let mut majorities = self.members.iter().map(|region| majority(region.count()));
        let Some(other) = majorities.find(|&other| other != smallest) else {
            return Ok(smallest);
        };

        let problem = format!(
            "a majority is {smallest} in one region and {other} in another; set `r` and `w`"
        );
        Err(ConfigError::new("scope", problem))
    }

    /// Returns the smallest region's replica count.
    pub(super) fn smallest_size(&self) -> u16 {
        self.members
            .iter()
            .map(|region| region.count())
            .min()
            .unwrap_or(0)
    }

    /// Returns the coordinator's region, defined as the one containing its nearest replica.
    pub(crate) fn local_region(&self, replica_op: &ReplicaOp, placement: &Placement) -> ReplicaSet {
        self.region_containing(placement.nearest_to(replica_op.coordinator, replica_op.rng_stream))
    }

    pub(crate) fn region_containing(&self, replica: ReplicaIx) -> ReplicaSet {
        let region = self.members.iter().find(|region| region.contains(replica));
        *region.expect("every replica is in a region")
    }

    /// Sends a write directly to every replica in the local region, and through one relay per
    /// remote region.
    ///
    /// As in Cassandra's `StorageProxy.pickReplica`, each relay is picked at random from the
    /// replicas not marked down.
    pub(super) fn send_write(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        let placement = context.placement;
        let local_region = self.local_region(write, placement);
        let mut rng = write.rng_stream.named("relay").rng();

        for &region in &self.members {
            if region == local_region {
                for replica in region.iter() {
                    context.send_to(replica, Message::Store);
                }
                continue;
            }

            let mut available = region
                .iter()
                .filter(|&replica| !placement.is_known_down(write.coordinator, replica));
            let count = available.clone().count();
            if count > 0
                && let Some(relay) = available.nth(rng.random_range(0..count))
            {
                context.send_to(relay, Message::Relay);
            }
        }
    }

    /// Fans a write out from `relay` to the rest of its region.
    pub(super) fn forward_write(&self, relay: ReplicaIx, context: &mut PolicyContext) {
        let mut peers = self.region_containing(relay);
        peers.remove(relay);

        for replica in peers.iter() {
            context.send(
                Participant::Replica(relay),
                Participant::Replica(replica),
                Message::Store,
            );
        }
    }

    /// Returns whether `replicas` contains at least `w` members from every region that must
    /// acknowledge `write`.
    pub(super) fn is_write_quorum(
        &self,
        replicas: ReplicaSet,
        w: u16,
        write: &ReplicaOp,
        placement: &Placement,
    ) -> bool {
        let has_quorum_in = |region: ReplicaSet| replicas.intersection(region).count() >= w;

        if self.requires_all_regions {
            self.members.iter().copied().all(has_quorum_in)
        } else {
            has_quorum_in(self.local_region(write, placement))
        }
    }
}

/// Groups replicas by location, ordering the groups by their first replica.
fn one_region_per_location(placement: &Placement) -> Vec<ReplicaSet> {
    let mut regions = Vec::new();

    for replica in placement.replicas() {
        let location = placement.enclosing_location(replica);
        let region: ReplicaSet = placement.replicas_at(location).collect();
        if !regions.contains(&region) {
            regions.push(region);
        }
    }

    regions
}

/// Resolves lists of location names to replica sets. Rejects empty regions, duplicates, and
/// locations without a replica.
fn resolve_regions(
    lists: &[Vec<String>],
    placement: &Placement,
    find_location: FindLocation,
) -> Result<Vec<ReplicaSet>, ConfigError> {
    let mut regions = Vec::new();
    let mut assigned = ReplicaSet::EMPTY;

    for names in lists {
        if names.is_empty() {
            let problem = "a region has no replicas; remove it";
            return Err(ConfigError::new("regions", problem));
        }

        let mut region = ReplicaSet::EMPTY;
        for name in names {
            let replicas = ReplicaSet::from_iter(replicas_named(name, placement, find_location));

            if replicas.is_empty() {
                let problem = format!(
                    "`{name}` is listed in `regions`, but the namespace has no replica there"
                );
                return Err(ConfigError::new("regions", problem));
            }
            if !replicas.is_disjoint(assigned) {
                let problem = format!("`{name}` is in two regions");
                return Err(ConfigError::new("regions", problem));
            }

            region = region.union(replicas);
            assigned = assigned.union(replicas);
        }
        regions.push(region);
    }

    Ok(regions)
}
