//! Tracks leader terms, to tell which writes survive a failover.
//!
//! Within a term, one leader extends one write history. A new term starts when a replica takes over
//! or the leader comes back without its disk, and continues from whatever data that leader has. For
//! example, if the old leader reached version 7 and the new one has version 5, versions 6 and 7 are
//! lost.
//!
//! Each location is in exactly one term, and a partition can strand it in an old one. This module
//! only holds state. The logic lives in `replica/availability/succession.rs`.

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::replication::Replicas;

use crate::group::ReplicaGroup;
use crate::oracle::LossCause;

/// A monotonically increasing term number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct Term(u32);

/// A namespace's current term, plus any old terms that some location is still in.
#[derive(Debug, Default)]
pub(crate) struct Terms {
    current: Term,
    /// The current leader's first term. The same leader starts a later term only if it loses its
    /// disk.
    takeover: Term,
    /// When the `takeover` term started.
    pub(crate) taken_over_at: Time,
    /// Each location's term. Empty if every location is in the current term.
    by_location: Vec<Term>,
    old: Vec<OldTerm>,
}

/// A superseded term.
#[derive(Debug)]
pub(crate) struct OldTerm {
    pub(crate) term: Term,
    pub(crate) leader: ReplicaIx,
    pub(crate) surviving: SurvivingVersions,
    /// The reason that versions newer than `surviving` were lost.
    pub(crate) loss: LossCause,
}

/// The last version of each key that carried over from an old term into the current history.
#[derive(Clone, Debug)]
pub(crate) struct SurvivingVersions {
    /// Versions of keys written before the term ended. Other keys fall back to `initial`.
    pub(crate) written: FxHashMap<KeyId, Version>,
    pub(crate) initial: InitialVersions,
}

impl SurvivingVersions {
    pub(crate) fn get(&self, key: KeyId) -> Version {
        let written = self.written.get(&key).copied();
        written.unwrap_or_else(|| self.initial.get(key))
    }
}

impl Terms {
    #[inline]
    pub(crate) fn current(&self) -> Term {
        self.current
    }

    #[inline]
    pub(crate) fn at(&self, location: LocationIx) -> Term {
        let term = self.by_location.get(location.index());
        term.copied().unwrap_or(self.current)
    }

    /// Returns the past leader terms that some location still considers current.
    pub(crate) fn old(&self) -> &[OldTerm] {
        &self.old
    }

    /// Returns the old term that `location` is in, or `None` if it's in the current term.
    pub(crate) fn old_at(&self, location: LocationIx) -> Option<&OldTerm> {
        let term = self.at(location);
        self.old.iter().find(|old| old.term == term)
    }

    /// Returns whether `location` has learned of the current leader's takeover.
    pub(crate) fn knows_leader(&self, location: LocationIx) -> bool {
        self.at(location) >= self.takeover
    }

    /// Records that a new leader took over in the current term.
    pub(crate) fn record_takeover(&mut self, now: Time) {
        self.taken_over_at = now;
        self.takeover = self.current;
    }

    /// Replaces an old term's surviving versions and loss cause. Electing a replica that never left
    /// that term can restore writes that seemed lost.
    pub(crate) fn revive(&mut self, term: Term, surviving: &SurvivingVersions, loss: LossCause) {
        if let Some(old) = self.old.iter_mut().find(|old| old.term == term) {
            old.surviving.clone_from(surviving);
            old.loss = loss;
        }
    }

    /// Ends the current term and starts the next. Each location stays in its old term until `enter`
    /// moves it.
    pub(crate) fn advance(
        &mut self,
        ended: OldTerm,
        location_count: usize,
        replicas: &mut Replicas,
    ) {
        for old in &mut self.old {
            for (&key, version) in &mut old.surviving.written {
                *version = replicas.older(key, *version, ended.surviving.get(key));
            }
        }

        self.by_location.resize(location_count, self.current);
        self.old.push(ended);
        self.current.0 += 1;
    }

    /// Moves a location from an old term to a later one.
    pub(crate) fn enter(&mut self, location: LocationIx, term: Term) {
        self.by_location[location] = term;
    }

    /// Drops the old terms that every location has left.
    pub(crate) fn forget_unused(&mut self) {
        self.old.retain(|old| self.by_location.contains(&old.term));
        if self.old.is_empty() {
            self.by_location.clear();
        }
    }
}

impl ReplicaGroup<'_> {
    /// Returns the term that the replica's data belongs to.
    pub(crate) fn replica_term(&self, replica: ReplicaIx) -> Term {
        self.terms.at(self.placement.at[replica])
    }

    /// Returns the leader as seen from `location`, or `None` if the policy has no leader.
    #[inline]
    pub(crate) fn leader_for(&self, location: LocationIx) -> Option<ReplicaIx> {
        self.placement
            .leader_for(location)
            .or(self.spec.policy.initial_leader())
    }

    /// Returns the replica's version of `key`, ignoring writes lost when an earlier term ended.
    pub(crate) fn surviving_version(&mut self, replica: ReplicaIx, key: KeyId) -> Version {
        let held = self.replicas.latest_version(replica, key);
        match self.terms.old_at(self.placement.at[replica]) {
            Some(old) => self.replicas.older(key, held, old.surviving.get(key)),
            None => held,
        }
    }

    /// Returns the newest version of `key` on any replica, ignoring writes that aren't in the
    /// current history.
    pub(crate) fn newest_surviving(&mut self, key: KeyId) -> Version {
        let mut newest = self.surviving_version(ReplicaIx(0), key);
        for replica in self.placement.replicas().skip(1) {
            let version = self.surviving_version(replica, key);
            newest = self.replicas.join(key, newest, version);
        }
        newest
    }
}
