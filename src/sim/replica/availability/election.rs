//! Replaces a failed leader, either by majority vote or by having an external failover manager
//! promote a backup.

use rand::RngExt;

use edgelag_base::{Duration, ReplicaIx};
use edgelag_model::replication::Election;

use crate::context::Context;
use crate::event::MembershipChange;
use crate::group::ReplicaGroup;
use crate::oracle::LossCause;
use crate::replica::ReplicaHandler;
use crate::trace::{ReplicaChange, StepKind};

impl ReplicaHandler<'_, '_> {
    /// Completes an election once a majority has voted or the promotion timeout has expired. Starts
    /// over if there is no winner.
    pub(super) fn complete_election(&mut self, candidate: ReplicaIx, election: u16) {
        if !self.group.membership.leadership.is_in_progress(election) {
            return;
        }
        self.group.membership.leadership.end_election();

        if let Some(winner) = self.group.winner(self.context, candidate) {
            self.take_over(winner);
        }
        self.group.elect_if_needed(self.context);
    }

    /// Installs `leader` and starts a new term.
    pub(super) fn take_over(&mut self, leader: ReplicaIx) {
        let inherited = self.group.inherit(self.context, leader);
        self.store_missed(leader, &inherited);
        self.record_change(leader, ReplicaChange::Elected);

        self.group.membership.leadership.regain_majority();
        self.group.membership.leadership.recover();
        self.group
            .start_term(self.context, leader, LossCause::Promotion);
        self.group.update_cut_off(self.context);
        self.resend_parked();
    }
}

impl ReplicaGroup<'_> {
    /// Starts an election if the leader is down, isolated, or without a majority. Cancels a pending
    /// election if the leader has recovered.
    pub(super) fn elect_if_needed(&mut self, context: &mut Context) {
        let Some(rules) = self.spec.policy.election() else {
            return;
        };
        let Some(leader) = self.leader() else {
            return;
        };

        if self.lacks_majority(context, leader) {
            self.membership.leadership.lose_majority(context.now());
        } else {
            self.membership.leadership.regain_majority();
        }

        if self.can_lead(context, leader) {
            self.membership.leadership.recover();
            self.membership.leadership.end_election();
        } else if !self.membership.leadership.is_electing() {
            self.start_election(context, leader, rules);
        }

        self.review_failback(context);
    }

    /// Picks a candidate and schedules the election result. Does nothing if no replica can lead.
    fn start_election(&mut self, context: &mut Context, old_leader: ReplicaIx, rules: Election) {
        let outcome = if rules.is_promotion() {
            // The promotion timeout runs from the primary's failure, even while no backup is
            // eligible.
            let now = context.now();
            let due = self.membership.leadership.fail(now) + rules.timeout;
            let backup = self.backup_to_promote(context, old_leader);
            backup.map(|backup| (due.max(now).since(now), backup))
        } else {
            self.first_candidate(context, rules)
        };
        let Some((delay, candidate)) = outcome else {
            return;
        };

        let election = self.membership.leadership.start_election();
        let elected = MembershipChange::Elected {
            candidate,
            election,
        };
        self.schedule_change(context, delay, elected);
    }

    /// Returns the follower whose election timer fires first, and how long it takes to win a
    /// majority.
    fn first_candidate(&self, context: &Context, rules: Election) -> Option<(Duration, ReplicaIx)> {
        let (timer, candidate) = self
            .placement
            .replicas()
            .filter(|&replica| rules.electable.contains(replica) && self.can_lead(context, replica))
            .map(|replica| (self.election_timeout(context, replica, rules), replica))
            .min()?;

        // A failed node led thousands of ranges, whose elections spread them over its peers.
        let mut peers = self.preferred_leaders.iter().copied();
        let candidate = if self.preferred_leaders.contains(&candidate) {
            peers.find(|&peer| self.can_lead(context, peer))?
        } else {
            candidate
        };

        let mut round_trips: Vec<Duration> = self
            .reachable_voters(context, candidate, rules)
            .map(|voter| self.base_round_trip(context, candidate, voter))
            .collect();
        round_trips.sort_unstable();
        Some((timer + *round_trips.get(rules.majority() - 1)?, candidate))
    }

    /// Draws a randomized election timeout: how long `follower` waits after losing the leader
    /// before it requests votes.
    fn election_timeout(
        &self,
        context: &Context,
        follower: ReplicaIx,
        rules: Election,
    ) -> Duration {
        // Seed by location name so that reordering the replicas doesn't change the result.
        let location = self.placement.at[follower];
        let earlier = &self.placement.at[..follower.index()];
        let local_index = earlier.iter().filter(|&&other| other == location).count();
        let stream = self
            .stream
            .named("election")
            .named(&context.trial.case.locations[location].name)
            .substream(local_index as u64)
            .substream(context.now().label());

        let jitter = stream.rng().random_range(0..=rules.timeout.as_nanos());
        rules.timeout + Duration::from_nanos(jitter)
    }

    /// Returns the new leader at the end of an election, or `None` if the election failed. A
    /// failover manager ignores `candidate` and promotes whichever backup is now the best choice.
    fn winner(&self, context: &mut Context, candidate: ReplicaIx) -> Option<ReplicaIx> {
        if !self.spec.policy.promotes() {
            return self.can_lead(context, candidate).then_some(candidate);
        }

        let old_primary = self.leader()?;
        let replica = self.backup_to_promote(context, old_primary)?;
        let promoted = StepKind::Promoted {
            replica,
            old_primary,
        };
        context.record_group_step(self.id, promoted);
        Some(replica)
    }

    /// Returns `true` if `replica` is up, isn't isolated, and can reach a majority when the policy
    /// requires one.
    pub(super) fn can_lead(&self, context: &Context, replica: ReplicaIx) -> bool {
        let status = &self.membership[replica];
        status.is_up() && status.cut_off_since().is_none() && !self.lacks_majority(context, replica)
    }

    /// Returns `true` if the policy elects leaders by vote and `replica` can't reach a majority of
    /// voters.
    fn lacks_majority(&self, context: &Context, replica: ReplicaIx) -> bool {
        match self.spec.policy.election() {
            Some(rules) if !rules.is_promotion() => {
                self.reachable_voters(context, replica, rules).count() < rules.majority()
            }
            _ => false,
        }
    }

    /// Returns the live voters that `replica` can reach, including itself if it votes.
    fn reachable_voters(
        &self,
        context: &Context,
        replica: ReplicaIx,
        rules: Election,
    ) -> impl Iterator<Item = ReplicaIx> {
        self.placement.replicas().filter(move |&voter| {
            rules.voters.contains(voter) && self.can_query(context, replica, voter)
        })
    }
}
