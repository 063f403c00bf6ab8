//! Reconciles divergent replicas when a term starts.
//!
//! The new leader's data becomes the authoritative history. As each location learns of the term,
//! its replicas roll back and catch up. If the leader has version 5 of a key, a replica at version
//! 7 discards versions 6 and 7.

use edgelag_base::{LocationIx, ReplicaIx};

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::membership::MissedWrite;
use crate::group::terms::{OldTerm, SurvivingVersions, Term};
use crate::oracle::LossCause;

impl ReplicaGroup<'_> {
    /// Starts a term from `leader`'s current data. Records all newer versions as lost, with `cause`
    /// as the reason.
    pub(super) fn start_term(
        &mut self,
        context: &mut Context,
        leader: ReplicaIx,
        cause: LossCause,
    ) {
        let keys = self.replicas.received_keys();
        let surviving = SurvivingVersions {
            written: keys
                .iter()
                .map(|&key| (key, self.replicas.latest_version(leader, key)))
                .collect(),
            initial: self.initial_versions,
        };

        // If the new leader is a term behind, it never learned that its predecessor restarted after
        // a disk loss. It still has writes that we counted as lost, so restore them.
        let term = self.replica_term(leader);
        if term != self.terms.current() {
            self.terms.revive(term, &surviving, cause);
            for &key in &keys {
                self.commits
                    .lost_writes
                    .record_stored(key, surviving.get(key));
            }
        }

        for key in keys {
            let newest = self.newest_surviving(key);
            self.commits
                .lose_versions(key, surviving.get(key), newest, cause);
        }

        let old_term = OldTerm {
            term: self.terms.current(),
            leader: self.leader().unwrap_or(leader),
            surviving,
            loss: cause,
        };
        let location_count = context.trial.case.locations.len();
        self.terms
            .advance(old_term, location_count, &mut self.replicas);
        if self.leader() != Some(leader) {
            self.terms.record_takeover(context.now());
            self.outdated_placement = Some(Box::new(self.client_placement().clone()));
        }

        self.membership[leader].end_catch_up();
        self.placement.to_mut().leader = Some(leader);
        self.propagate_terms(context);
    }

    /// Advances each location to the newest term it can currently discover.
    pub(super) fn propagate_terms(&mut self, context: &mut Context) {
        if self.terms.old().is_empty() {
            return;
        }
        let locations = (0..context.trial.case.locations.len()).map(LocationIx::from_position);
        let previous_terms: Vec<Term> = self
            .placement
            .replicas()
            .map(|r| self.replica_term(r))
            .collect();

        // Iterate to a fixed point: a primary that steps down passes the new term on to its side of
        // the partition.
        let mut changed = true;
        while changed {
            changed = false;
            for location in locations.clone() {
                let term = self.latest_term_known_at(context, location);
                if term > self.terms.at(location) {
                    self.enter_term(context, location, term);
                    changed = true;
                }
            }
        }
        self.terms.forget_unused();

        let mut believed_leaders = Vec::new();
        if let Some(current) = self.leader()
            && !self.terms.old().is_empty()
        {
            let old_terms = locations.map(|location| self.terms.old_at(location));
            believed_leaders.extend(old_terms.map(|old| old.map_or(current, |old| old.leader)));
        }
        self.placement.to_mut().believed_leaders = believed_leaders;

        for replica in self.placement.replicas() {
            if self.replica_term(replica) != previous_terms[replica] {
                self.follow_new_leader(context, replica);
            }
        }
        self.prefer_reachable_replicas(context);
    }

    /// Returns the newest term that `location` can learn from a reachable primary, current or
    /// deposed.
    ///
    /// Elected leaders are known everywhere at once, since the old leader can't commit without a
    /// majority anyway.
    fn latest_term_known_at(&self, context: &Context, location: LocationIx) -> Term {
        let election = self.spec.policy.election();
        let has_votes = election.is_some_and(|rules| !rules.is_promotion());
        let reaches = |leader: ReplicaIx| {
            let at = self.placement.at[leader];
            context.faults.as_ref().is_none_or(|faults| {
                faults.are_connected(location, at)
                    && (self.terms.knows_leader(location)
                        || !faults.is_healing(
                            location,
                            at,
                            self.terms.taken_over_at,
                            context.now(),
                        ))
            })
        };
        if has_votes || self.leader().is_some_and(reaches) {
            return self.terms.current();
        }

        let mut latest = self.terms.at(location);
        for old in self.terms.old() {
            if reaches(old.leader) {
                latest = latest.max(self.replica_term(old.leader));
            }
        }
        latest
    }

    /// Advances `location` to `term` and rolls back its replicas' divergent writes.
    fn enter_term(&mut self, context: &mut Context, location: LocationIx, term: Term) {
        let Some(old) = self.terms.old_at(location) else {
            return;
        };
        let loss = old.loss;
        let replicas: Vec<ReplicaIx> = self
            .placement
            .replicas()
            .filter(|&replica| self.placement.at[replica] == location)
            .collect();

        for &replica in &replicas {
            self.unapplied.drop_if(replica, |write| {
                write.version > old.surviving.get(write.key)
            });
        }
        for replica in replicas {
            for key in self.replicas.received_keys() {
                let version = self.surviving_version(replica, key);
                self.roll_back(context, replica, MissedWrite { key, version }, loss);
            }
        }
        self.terms.enter(location, term);
    }
}
