//! Terms: the periods in which one leader extends one history of writes.
//!
//! A term begins when a replica becomes the leader, or when the leader returns without its disk.
//! The history of the new term starts from what the leader has at that moment. Each location is in
//! one term; a partition can keep it in an old one. This file only keeps the record;
//! `replica/availability/succession.rs` acts on it.

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::replication::Replicas;

use crate::group::ReplicaGroup;
use crate::oracle::LossCause;

/// The number of a term. Later terms are greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct Term(u32);

/// The current term of a namespace, and the old ones in which locations still are.
#[derive(Debug, Default)]
pub(crate) struct Terms {
    current: Term,
    /// The term in which the leader took over. It has begun the later ones after losses of its disk.
    takeover: Term,
    /// When that term began.
    pub(crate) taken_over_at: Time,
    /// The term of each location. Empty if all are in the current one.
    by_location: Vec<Term>,
    old: Vec<OldTerm>,
}

/// A term that has a successor.
#[derive(Debug)]
pub(crate) struct OldTerm {
    pub(crate) term: Term,
    pub(crate) leader: ReplicaIx,
    pub(crate) surviving: SurvivingVersions,
    /// Why later versions are lost.
    pub(crate) loss: LossCause,
}

/// For each key, the last version of an old term that the current history includes.
#[derive(Clone, Debug)]
pub(crate) struct SurvivingVersions {
    /// For the keys that had been written when the term ended.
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

    /// The old terms in which locations still are.
    pub(crate) fn old(&self) -> &[OldTerm] {
        &self.old
    }

    /// The term of a location; `None` if that is the current one.
    pub(crate) fn old_at(&self, location: LocationIx) -> Option<&OldTerm> {
        let term = self.at(location);
        self.old.iter().find(|old| old.term == term)
    }

    /// Whether a location is in one of the terms of the current leader.
    pub(crate) fn knows_leader(&self, location: LocationIx) -> bool {
        self.at(location) >= self.takeover
    }

    /// Records that the current term is the first one of its leader.
    pub(crate) fn record_takeover(&mut self, now: Time) {
        self.taken_over_at = now;
        self.takeover = self.current;
    }

    /// Lets the history continue from these versions of an old term after all.
    pub(crate) fn revive(&mut self, term: Term, surviving: &SurvivingVersions, loss: LossCause) {
        if let Some(old) = self.old.iter_mut().find(|old| old.term == term) {
            old.surviving.clone_from(surviving);
            old.loss = loss;
        }
    }

    /// Ends the current term, and begins one of which none of the `locations` knows yet.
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

    /// Forgets the old terms that all locations have left.
    pub(crate) fn forget_unused(&mut self) {
        self.old.retain(|old| self.by_location.contains(&old.term));
        if self.old.is_empty() {
            self.by_location.clear();
        }
    }
}

impl ReplicaGroup<'_> {
    /// The term of the data of a replica.
    pub(crate) fn replica_term(&self, replica: ReplicaIx) -> Term {
        self.terms.at(self.placement.at[replica])
    }

    /// The leader that a location turns to, if the policy has one.
    #[inline]
    pub(crate) fn leader_for(&self, location: LocationIx) -> Option<ReplicaIx> {
        self.placement
            .leader_for(location)
            .or(self.spec.policy.initial_leader())
    }

    /// The version of a replica without the writes that the current history lacks.
    pub(crate) fn surviving_version(&mut self, replica: ReplicaIx, key: KeyId) -> Version {
        let held = self.replicas.latest_version(replica, key);
        match self.terms.old_at(self.placement.at[replica]) {
            Some(old) => self.replicas.older(key, held, old.surviving.get(key)),
            None => held,
        }
    }

    /// The newest version of the current history that any replica has.
    pub(crate) fn newest_surviving(&mut self, key: KeyId) -> Version {
        let mut newest = self.surviving_version(ReplicaIx(0), key);
        for replica in self.placement.replicas().skip(1) {
            let version = self.surviving_version(replica, key);
            newest = self.replicas.join(key, newest, version);
        }
        newest
    }
}
