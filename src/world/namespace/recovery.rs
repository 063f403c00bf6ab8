//! Which writes a replica has missed, which replicas can supply them, and which replica can become
//! the leader.

use crate::context::Context;
use crate::namespace::NamespaceState;
use edgelag_core::base::{KeyId, ReplicaIx, Span, Version};
use edgelag_core::model::replication::{Election, ReplicaSet};

impl NamespaceState<'_> {
    /// The versions that a replica lacks and `source` has. Without a source: those that any replica
    /// has.
    pub(crate) fn missing(
        &mut self,
        replica: ReplicaIx,
        source: Option<ReplicaIx>,
    ) -> Vec<(KeyId, Version)> {
        let all: Vec<ReplicaIx> = self.placement.replicas().collect();
        self.missing_from(replica, source.as_ref().map_or(&all, std::slice::from_ref))
    }

    /// The versions that a replica lacks and any of `sources` has: the newest of each key; the join
    /// if replicas merge.
    pub(crate) fn missing_from(
        &mut self,
        replica: ReplicaIx,
        sources: &[ReplicaIx],
    ) -> Vec<(KeyId, Version)> {
        let replicas = &mut self.replicas;
        let NamespaceState {
            spec, placement, ..
        } = self;
        let keys = (0..spec.catalogue.count() as u32).map(KeyId);
        let keys = keys.filter(|&key| spec.policy.may_store(replica, key, placement));
        let missed = keys.filter_map(|key| {
            let own = replicas.latest_version(replica, key);
            let newest = sources.iter().fold(own, |newest, &from| {
                let held = replicas.latest_version(from, key);
                replicas.join(key, newest, held)
            });
            (!replicas.covers(own, newest)).then_some((key, newest))
        });
        missed.collect()
    }

    /// The replica that supplies missed writes: the leader; without a leader, the nearest other
    /// replica that is up and reachable.
    pub(crate) fn source_for(&self, context: &Context, replica: ReplicaIx) -> Option<ReplicaIx> {
        let placement = &self.placement;
        let mut others = placement.nearest[placement.at[replica].index()]
            .iter()
            .copied();
        let can_supply = |&other: &ReplicaIx| {
            other != replica && self.is_replica_up(other) && self.reaches(context, replica, other)
        };
        self.spec
            .policy
            .leader(placement)
            .or_else(|| others.find(can_supply))
    }

    /// The replicas that are up and that a replica can reach, including itself.
    pub(crate) fn within_reach(&self, context: &Context, replica: ReplicaIx) -> Vec<ReplicaIx> {
        let all = self.placement.replicas();
        all.filter(|&other| self.is_replica_up(other) && self.reaches(context, replica, other))
            .collect()
    }

    fn is_replica_up(&self, replica: ReplicaIx) -> bool {
        self.membership
            .as_ref()
            .is_none_or(|membership| !membership.is_down(replica))
    }

    /// The replica that stands for election after the loss of the leader, and the time until a
    /// majority has voted.
    pub(crate) fn candidate(
        &self,
        context: &Context,
        lost: ReplicaIx,
        election: Election,
    ) -> Option<(ReplicaIx, Span)> {
        let placement = &self.placement;
        let membership = self.membership.as_ref()?;
        let is_up_in = |replicas: ReplicaSet| {
            move |&replica: &ReplicaIx| replicas.contains(replica) && !membership.is_down(replica)
        };
        let nearest = &self.spec.placement.nearest[placement.at[lost].index()];
        let is_eligible = |&replica: &ReplicaIx| {
            is_up_in(election.electable)(&replica)
                && !self.lacks_majority(context, replica, election)
        };
        let candidate = nearest.iter().copied().find(is_eligible)?;
        if election.is_promotion() {
            return Some((candidate, Span::ZERO));
        }
        let voters = placement.replicas().filter(is_up_in(election.voters));
        let voters = voters.filter(|&voter| self.reaches(context, candidate, voter));
        let round_trips = voters.map(|voter| {
            self.base_delay(context, candidate, voter) + self.base_delay(context, voter, candidate)
        });
        let mut round_trips: Vec<Span> = round_trips.collect();
        round_trips.sort_unstable();
        round_trips
            .get(majority(election) - 1)
            .map(|&round_trip| (candidate, round_trip))
    }

    /// Whether faults prevent a replica from reaching a majority of the voters.
    pub(crate) fn lacks_majority(
        &self,
        context: &Context,
        replica: ReplicaIx,
        election: Election,
    ) -> bool {
        let Some(membership) = &self.membership else {
            return false;
        };
        let reachable = self.placement.replicas().filter(|&voter| {
            let can_vote = election.voters.contains(voter) && !membership.is_down(voter);
            can_vote && self.reaches(context, replica, voter)
        });
        !election.is_promotion() && reachable.count() < majority(election)
    }
}

/// The number of votes that win an election.
fn majority(election: Election) -> usize {
    usize::from(election.voters.count()) / 2 + 1
}
