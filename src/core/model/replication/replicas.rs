//! The versions that the replicas of a namespace store.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::expirations::Expirations;
use super::history::{HeldVersion, VersionHistory, held_at};
use super::merged_states::{MergingWrite, StateTable};
use super::recent_changes::RecentChanges;
use crate::base::{KeyId, ReplicaIx, Time, Version};

/// The version of each key at each replica, now or at any time of a recorded history.
#[derive(Clone, Debug)]
pub enum Replicas {
    /// The current state; writes change it.
    Live(CurrentVersions),
    /// A recorded history that already contains every write.
    Past(Arc<VersionHistory>),
}

impl Replicas {
    /// Creates `count` replicas that all start with the `initial` version of each key, and keep the
    /// newest version that they receive. [`Replicas::newest_at`] needs `keeps_history`.
    pub fn new(
        count: u16,
        initial: impl Iterator<Item = Version> + Clone,
        keeps_history: bool,
    ) -> Replicas {
        let newest = if keeps_history {
            Some(NewestVersions::new(initial.clone().collect()))
        } else {
            None
        };

        let replica_count = usize::from(count);
        let (key_count, _) = initial.size_hint();
        let mut held = Vec::with_capacity(key_count * replica_count);
        for version in initial {
            held.extend(std::iter::repeat_n(version, replica_count));
        }

        Replicas::Live(CurrentVersions {
            replica_count,
            held,
            rule: JoinRule::Newest,
            newest,
            expirations: Expirations::default(),
            recent: RecentChanges::default(),
        })
    }

    /// Makes replicas merge received values with their own, instead of keeping the newest one.
    #[must_use]
    pub fn with_merging(mut self) -> Replicas {
        if let Replicas::Live(live) = &mut self {
            live.rule = JoinRule::Merge(Box::new(StateTable::new(live.replica_count)));
        }
        self
    }

    /// Makes replicas keep the change that was [accepted](Replicas::accept) last, instead of the
    /// newest one.
    #[must_use]
    pub fn with_arrivals(mut self) -> Replicas {
        if let Replicas::Live(live) = &mut self {
            live.rule = JoinRule::LastAccepted(Box::default());
        }
        self
    }

    /// The version that a replica stores at `now`, expired or not.
    pub fn version_at(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        match self {
            Replicas::Live(live) => match live.recent.version_at(replica, key, now) {
                Some(since_replaced) => since_replaced,
                None => live.held[live.slot(replica, key)],
            },
            Replicas::Past(past) => past.version_at(replica, key, now),
        }
    }

    /// The version that a replica returns to a read at `now`: the stored version, or "not found"
    /// after its expiry.
    #[inline]
    pub fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        let stored = self.version_at(replica, key, now);
        self.expirations().found(key, stored, now)
    }

    /// The newest version of a key that any replica stored at a time.
    ///
    /// # Panics
    /// No history is kept.
    pub fn newest_at(&self, key: KeyId, at: Time) -> Version {
        if let Replicas::Live(live) = self
            && let Some(newest) = &live.newest
        {
            return newest.at(key, at);
        }

        panic!("the policy declares that it needs history")
    }

    /// Loads the memory that a read of a key at a replica will need. The code has no branches that
    /// depend on loaded data, so the processor can overlap the loads for many keys.
    ///
    /// The result has no meaning. The caller must use it, or the compiler removes the load.
    pub fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        match self {
            Replicas::Live(live) => u64::from(live.held[live.slot(replica, key)].number()),
            Replicas::Past(past) => past.prefetch(replica, key),
        }
    }

    /// Stores a version unless the replica has a newer one, or merges it with the stored one.
    /// Returns the resulting version.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn store(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        now: Time,
    ) -> Version {
        let live = self.live_mut();
        let slot = live.slot(replica, key);

        let before = live.held[slot];
        let after = live.rule.join(key, before, version);
        if after != before {
            live.held[slot] = after;
            live.recent.record(now, key, replica, before);
        }

        if let Some(newest) = &mut live.newest {
            newest.record(key, version, now);
        }
        after
    }

    /// Replaces the version of a replica, even by an older one. Returns the previous version.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn replace(&mut self, replica: ReplicaIx, key: KeyId, version: Version) -> Version {
        let live = self.live_mut();
        let slot = live.slot(replica, key);
        std::mem::replace(&mut live.held[slot], version)
    }

    /// Like [`Replicas::replace`], but reads that began earlier still find the previous version.
    pub(super) fn revert(&mut self, replica: ReplicaIx, key: KeyId, version: Version, now: Time) {
        let before = self.replace(replica, key, version);
        self.live_mut().recent.record(now, key, replica, before);
    }

    /// Merges a write into the value of its coordinating replica. Returns the resulting version.
    ///
    /// # Panics
    /// Replicas do not merge.
    pub fn write(&mut self, replica: ReplicaIx, key: KeyId, write: MergingWrite) -> Version {
        let live = self.live_mut();
        let slot = live.slot(replica, key);
        let JoinRule::Merge(states) = &mut live.rule else {
            panic!("only merging replicas create versions")
        };

        let merged = states.write(live.held[slot], replica, write);
        live.held[slot] = merged;
        merged
    }

    /// Records that the store accepts a change, which from now on overwrites all that it has
    /// accepted before. Does nothing without [`Replicas::with_arrivals`].
    pub fn accept(&mut self, key: KeyId, version: Version) {
        if let Replicas::Live(live) = self
            && let JoinRule::LastAccepted(order) = &mut live.rule
        {
            order.accept(key, version);
        }
    }

    /// Whether replicas merge concurrent writes. Versions of a key are then only partially ordered.
    pub fn merges(&self) -> bool {
        self.states().is_some()
    }

    /// Whether `held` covers `version` of the same key: it is equal or newer or, with merging
    /// replicas, includes all writes in it.
    #[inline]
    pub fn covers(&self, held: Version, version: Version) -> bool {
        match self.states() {
            None => held.number() >= version.number(),
            Some(states) => states.covers(held, version),
        }
    }

    /// Whether a replica that holds `held` ignores `version` of the same key. Unlike
    /// [`Replicas::covers`], this allows for old versions that overwrite newer ones.
    pub(super) fn ignores(&self, key: KeyId, held: Version, version: Version) -> bool {
        if let Replicas::Live(live) = self
            && let JoinRule::LastAccepted(order) = &live.rule
        {
            return order.last_of(key, held, version) == held;
        }

        self.covers(held, version)
    }

    /// The join of two versions of a key: the newer one or, with merging replicas, a version that
    /// includes all writes in both.
    pub fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            Replicas::Live(live) => live.rule.join(key, a, b),
            Replicas::Past(_) => a.max(b),
        }
    }

    /// The join of every replica's last version of a key.
    pub fn join_of_all(&mut self, key: KeyId) -> Version {
        let count = match self {
            Replicas::Live(live) => live.replica_count as u16,
            Replicas::Past(past) => past.replica_count(),
        };

        let mut joined = self.version_at(ReplicaIx(0), key, Time::NEVER);
        for replica in (1..count).map(ReplicaIx) {
            let held = self.version_at(replica, key, Time::NEVER);
            joined = self.join(key, joined, held);
        }
        joined
    }

    /// For each replica, the number of writes it coordinated that this version includes; empty if
    /// replicas do not merge.
    pub fn included(&self, version: Version) -> &[u32] {
        match self.states() {
            Some(states) => states.state(version).included(),
            None => &[],
        }
    }

    /// The number of concurrent siblings in a version; 0 if replicas do not merge.
    pub fn siblings(&self, version: Version) -> u32 {
        match self.states() {
            Some(states) => states.state(version).siblings(),
            None => 0,
        }
    }

    /// What the versions stand for; `None` if replicas do not merge.
    #[inline]
    pub(super) fn states(&self) -> Option<&StateTable> {
        if let Replicas::Live(live) = self
            && let JoinRule::Merge(states) = &live.rule
        {
            return Some(states);
        }

        None
    }

    /// When the values expire, which is the same at all replicas.
    #[inline]
    pub fn expirations(&self) -> &Expirations {
        match self {
            Replicas::Live(live) => &live.expirations,
            Replicas::Past(past) => past.expirations(),
        }
    }

    /// Gives up the replicas and keeps only when values expire, for a [`VersionHistory`].
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn into_expirations(self) -> Expirations {
        match self {
            Replicas::Live(live) => live.expirations,
            Replicas::Past(_) => panic!("a recorded history is shared"),
        }
    }

    /// Sets when the value of a version expires.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn set_expiry(&mut self, key: KeyId, version: Version, expires: Time) {
        self.live_mut().expirations.insert(key, version, expires);
    }

    /// The last changes; `None` for a recorded history, which has all of them.
    #[inline]
    pub fn recent(&self) -> Option<&RecentChanges> {
        match self {
            Replicas::Live(live) => Some(&live.recent),
            Replicas::Past(_) => None,
        }
    }

    /// Like [`Replicas::recent`], to say how long changes are needed, or that some came late.
    #[inline]
    pub fn recent_mut(&mut self) -> Option<&mut RecentChanges> {
        match self {
            Replicas::Live(live) => Some(&mut live.recent),
            Replicas::Past(_) => None,
        }
    }

    #[inline]
    fn live_mut(&mut self) -> &mut CurrentVersions {
        match self {
            Replicas::Live(live) => live,
            Replicas::Past(_) => panic!("a recorded history is read-only"),
        }
    }
}

/// The current version of each key at each replica.
#[derive(Clone, Debug)]
pub struct CurrentVersions {
    replica_count: usize,
    /// One version for each key and replica, at [`CurrentVersions::slot`].
    held: Vec<Version>,
    rule: JoinRule,
    /// Present only if the policy reads earlier states.
    newest: Option<NewestVersions>,
    expirations: Expirations,
    recent: RecentChanges,
}

impl CurrentVersions {
    /// The position of a version in `held`. The versions of one key are adjacent in memory, because
    /// an operation usually touches several of them.
    #[inline]
    fn slot(&self, replica: ReplicaIx, key: KeyId) -> usize {
        key.index() * self.replica_count + replica.index()
    }
}

/// What a replica keeps of two versions of a key.
#[derive(Clone, Debug)]
enum JoinRule {
    /// The one that comes later in the key's write order.
    Newest,
    /// The one that was accepted last, even if it is older, as in a store that takes every change
    /// that a stream delivers.
    LastAccepted(Box<AcceptanceOrder>),
    /// A version that includes the writes of both.
    Merge(Box<StateTable>),
}

impl JoinRule {
    #[inline]
    fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            JoinRule::Newest => a.max(b),
            JoinRule::LastAccepted(order) => order.last_of(key, a, b),
            JoinRule::Merge(states) => states.join(key, a, b),
        }
    }
}

/// The order in which a store has accepted changes. A stream can deliver a change again, which then
/// moves to the end.
#[derive(Clone, Debug, Default)]
struct AcceptanceOrder {
    /// The number of changes accepted so far.
    count: u32,
    /// For each key and number of a version: the value of `count` when it was accepted last.
    positions: FxHashMap<(KeyId, u32), u32>,
}

impl AcceptanceOrder {
    fn accept(&mut self, key: KeyId, version: Version) {
        self.count += 1;
        self.positions.insert((key, version.number()), self.count);
    }

    /// The version that was accepted last; `a` if neither was accepted.
    fn last_of(&self, key: KeyId, a: Version, b: Version) -> Version {
        if self.position(key, a) >= self.position(key, b) {
            a
        } else {
            b
        }
    }

    /// `None`, which compares below all positions, for a version that was never accepted.
    fn position(&self, key: KeyId, version: Version) -> Option<u32> {
        self.positions.get(&(key, version.number())).copied()
    }
}

/// For each key, which version was the newest at any replica at each time.
#[derive(Clone, Debug)]
struct NewestVersions {
    initial: Vec<Version>,
    /// For each written key, every new version with the time at which the first replica stored it.
    later: FxHashMap<KeyId, Vec<HeldVersion>>,
}

impl NewestVersions {
    fn new(initial: Vec<Version>) -> NewestVersions {
        NewestVersions {
            initial,
            later: FxHashMap::default(),
        }
    }

    /// Records that some replica receives a version.
    fn record(&mut self, key: KeyId, version: Version, now: Time) {
        let versions = self.later.entry(key).or_default();

        if versions.last().is_none_or(|last| last.version < version) {
            versions.push(HeldVersion {
                since: now,
                version,
            });
        }
    }

    fn at(&self, key: KeyId, at: Time) -> Version {
        self.later
            .get(&key)
            .and_then(|versions| held_at(versions, at))
            .unwrap_or(self.initial[key])
    }
}
