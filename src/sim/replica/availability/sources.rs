//! Finds the writes that a replica is missing and the peers that can supply them.

use edgelag_base::{ReplicaIx, Time};
use edgelag_model::faults::LinkEnds;

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::commits::Oracle;
use crate::group::membership::MissedWrite;

impl ReplicaGroup<'_> {
    /// Diffs `replica` against `sources` and returns the newest missing version per key, or the
    /// merged version if replicas merge values. Includes writes that a source has received but not
    /// yet applied.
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

    /// Returns the [missing](Self::missing_from) versions to send to `follower` now. Skips any that
    /// it has already received or whose replication lag hasn't elapsed.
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

    /// Returns `true` if replication traffic to `replica` may cross any of `links`.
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

    /// Returns the writes that `leader` must apply before it takes over.
    ///
    /// The leader inherits from reachable replicas. If the election rules can't lose writes, it
    /// also has every committed write in its log (leader completeness). Log contents aren't
    /// simulated, so we approximate them with the writes that any replica has received.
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

    /// Returns the leader that `replica` follows, or `None` under a leaderless policy.
    pub(crate) fn leader_for_replica(&self, replica: ReplicaIx) -> Option<ReplicaIx> {
        self.leader_for(self.placement.at[replica])
    }

    /// Picks a catch-up source: the leader if there is one, or else the nearest live, reachable
    /// peer.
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

    /// Returns the replicas that `replica` [can query](Self::can_query), including itself.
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

    /// Returns `true` if `other` is up, in the same term as `replica`, and reachable from it.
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
