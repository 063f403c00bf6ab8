//! Which writes a replica has missed, and which replicas can supply them.

use edgelag_base::{ReplicaIx, Time};
use edgelag_model::faults::LinkEnds;

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::commits::Oracle;
use crate::group::membership::MissedWrite;

impl ReplicaGroup<'_> {
    /// The versions that a replica lacks and any of `sources` has: the newest of each key; the join
    /// if replicas merge. A source also supplies what it has received and not applied yet.
    pub(super) fn missing_from(
        &mut self,
        replica: ReplicaIx,
        sources: &[ReplicaIx],
    ) -> Vec<MissedWrite> {
        let unapplied = self.unapplied.newest(sources);

        let mut missed = Vec::new();
        for key in self.received_keys_with(&unapplied) {
            if !self.may_store(replica, key) || self.is_stand_in(replica) {
                continue;
            }

            let local_version = self.replicas.latest_version(replica, key);
            let mut version = local_version;
            for &source in sources {
                let source_version = self.replicas.latest_version(source, key);
                version = self.replicas.join(key, version, source_version);
            }
            if let Some(&received) = unapplied.get(&key) {
                version = self.replicas.join(key, version, received);
            }

            if !self.replicas.covers(local_version, version) {
                missed.push(MissedWrite { key, version });
            }
        }
        missed
    }

    /// The [missing](Self::missing_from) versions that must be sent to a follower now: it has not
    /// even received them, and their lag is over.
    pub(super) fn writes_to_resend(
        &mut self,
        follower: ReplicaIx,
        sources: &[ReplicaIx],
        now: Time,
    ) -> Vec<MissedWrite> {
        let unapplied = self.unapplied.newest(&[follower]);

        let missing = self.missing_from(follower, sources);
        let mut missed = self.without_lagging(follower, missing, now);
        missed.retain(|write| {
            let received = unapplied.get(&write.key);
            received.is_none_or(|&received| !self.replicas.covers(received, write.version))
        });
        missed
    }

    /// Whether writes for a replica may travel over any of these links.
    pub(super) fn receives_over(&self, replica: ReplicaIx, links: &LinkEnds) -> bool {
        let at = &self.placement.at;
        let connects = |a, b| links.affects(a, b) || links.affects(b, a);
        let connects_to_replica = |location| at.iter().any(|&other| connects(location, other));

        if self.spec.policy.relays() {
            return at.iter().any(|&relay| connects_to_replica(relay));
        }
        if let Some(leader) = self.leader_for_replica(replica) {
            return connects(at[leader], at[replica]);
        }
        if self.spec.policy.coordinator_stores() {
            return connects_to_replica(at[replica]);
        }
        // Any location can coordinate a write.
        links.from[at[replica]] || links.to[at[replica]]
    }

    /// The writes that a replica lacks and receives before it leads.
    ///
    /// A promoted backup receives only those of the replicas within reach. An elected leader also
    /// has every committed write, in its log. Logs are not simulated, so what any replica has
    /// applied stands in for them.
    pub(super) fn inherit(&mut self, context: &Context, leader: ReplicaIx) -> Vec<MissedWrite> {
        let sources = self.reachable_replicas(context, leader);
        let mut inherited = self.missing_from(leader, &sources);

        let election = self.spec.policy.election();
        if election.is_some_and(|rules| !rules.can_lose_writes()) {
            let mut log_writes = std::mem::take(&mut self.membership.only_in_logs);
            for other in self.placement.replicas() {
                if !sources.contains(&other) {
                    log_writes.extend(self.missing_from(leader, &[other]));
                }
            }
            if let Oracle::Live(ledger) = &self.commits.oracle {
                log_writes.retain(|write| ledger.has_committed(write.key, write.version));
            }
            inherited.extend(log_writes);
        }
        inherited
    }

    /// The leader from which a replica receives writes, if the policy has one.
    pub(crate) fn leader_for_replica(&self, replica: ReplicaIx) -> Option<ReplicaIx> {
        self.leader_for(self.placement.at[replica])
    }

    /// The replica that supplies missed writes: the leader; without a leader, the nearest other
    /// replica that is up and reachable.
    pub(super) fn source_for(&self, context: &Context, replica: ReplicaIx) -> Option<ReplicaIx> {
        if let Some(leader) = self.leader_for_replica(replica) {
            return Some(leader);
        }

        let location = self.placement.at[replica];
        self.placement.nearest[location]
            .iter()
            .copied()
            .find(|&other| other != replica && self.can_query(context, replica, other))
    }

    /// The replicas that a replica [can ask](Self::can_query), including itself.
    pub(super) fn reachable_replicas(
        &self,
        context: &Context,
        replica: ReplicaIx,
    ) -> Vec<ReplicaIx> {
        self.placement
            .replicas()
            .filter(|&other| self.can_query(context, replica, other))
            .collect()
    }

    /// Whether `other` is up and in the same term, and `replica` can reach it.
    pub(super) fn can_query(
        &self,
        context: &Context,
        replica: ReplicaIx,
        other: ReplicaIx,
    ) -> bool {
        self.membership[other].is_up()
            && self.replica_term(other) == self.replica_term(replica)
            && self.reaches(context, replica, other)
    }
}
