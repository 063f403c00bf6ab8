//! The versions that the replicas of a namespace store.
//!
//! [`Replicas`] has two forms. *Live* replicas hold the current versions, and writes change them. A
//! *recorded history* is read-only: every method that changes it panics, because the simulation
//! creates it only after the last write.
//!
//! When a live replica receives a version, one of three rules decides what it keeps:
//!
//! | Rule | Chosen by | Each write first calls |
//! |---|---|---|
//! | keep the newer version | [`Replicas::new`] | nothing |
//! | keep the last accepted | [`Replicas::with_acceptance_order`] | [`Replicas::record_accepted`] |
//! | merge both | [`Replicas::with_merging`] | [`Replicas::merge_new_write`] |
//!
//! [`Replicas::store`] applies the rule. Only [`Replicas::overwrite`] bypasses it. Both
//! keep the [`Log`] up to date, if there is one.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, KeyRows, ReplicaIx, Time, Version};

use super::expirations::Expirations;
use super::history::VersionHistory;
use super::log::Log;
use super::merged_states::{MergingWrite, StateTable};

/// The version of each key at each replica, now or at any time of a recorded history.
#[derive(Clone, Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "a namespace has one, and every read uses it"
)]
pub enum Replicas {
    /// The current state; writes change it.
    Live(CurrentVersions),
    /// A recorded history that already contains every write.
    Past(Arc<VersionHistory>),
}

impl Replicas {
    /// Creates `count` live replicas that all start with the `initial` version of each key, and
    /// keep the newest version that they receive.
    pub fn new(count: u16, initial: InitialVersions) -> Replicas {
        Replicas::Live(CurrentVersions {
            replica_count: usize::from(count),
            home_count: usize::from(count),
            initial,
            rows: KeyRows::default(),
            versions: Vec::new(),
            rule: JoinRule::Newest,
            last_coordinated: FxHashMap::default(),
            log: None,
            expirations: Expirations::default(),
        })
    }

    /// Lets the replicas from `first` on start empty. They must not have changed yet.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    #[must_use]
    pub fn with_stand_ins(mut self, first: ReplicaIx) -> Replicas {
        self.live_mut().home_count = first.index();
        self
    }

    /// Makes replicas merge received values with their own, instead of keeping the newest one.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    #[must_use]
    pub fn with_merging(mut self) -> Replicas {
        let live = self.live_mut();
        live.rule = JoinRule::Merge(Box::new(StateTable::new(live.replica_count)));
        self
    }

    /// Makes replicas keep the change that was [accepted](Replicas::record_accepted) last, even if
    /// they have a newer one.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    #[must_use]
    pub fn with_acceptance_order(mut self) -> Replicas {
        self.live_mut().rule = JoinRule::LastAccepted(Box::default());
        self
    }

    /// Makes replicas keep a log of the changes of `leader`. They must not have changed yet.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    #[must_use]
    pub fn with_log(mut self, leader: ReplicaIx) -> Replicas {
        let live = self.live_mut();
        let log = Log::new(leader, live.replica_count, live.initial);
        live.log = Some(Box::new(log));
        self
    }

    /// The version that a replica stores at `now`, expired or not.
    pub fn version_at(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        match self {
            Replicas::Live(live) => live.stored_version(replica, key),
            Replicas::Past(past) => past.version_at(replica, key, now),
        }
    }

    /// The version that a replica stores after all writes so far, expired or not. For a recorded
    /// history, this is the version at its end.
    #[inline]
    pub fn latest_version(&self, replica: ReplicaIx, key: KeyId) -> Version {
        // No change can be later than `NEVER`.
        self.version_at(replica, key, Time::NEVER)
    }

    /// The version that a replica returns to a read at `now`: the stored version, or "not found"
    /// after its expiry.
    #[inline]
    pub fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        let stored = self.version_at(replica, key, now);
        self.expirations().apply_expiry(key, stored, now)
    }

    /// The keys that any replica has received, in ascending order. All other keys have their
    /// initial version everywhere.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn received_keys(&self) -> Vec<KeyId> {
        match self {
            Replicas::Live(live) => live.rows.iter_sorted().map(|(key, _)| key).collect(),
            Replicas::Past(_) => panic!("a recorded history does not list its keys"),
        }
    }

    /// The log; `None` unless the replicas were created [`with_log`](Replicas::with_log).
    #[inline]
    pub fn log(&self) -> Option<&Log> {
        match self {
            Replicas::Live(live) => live.log.as_deref(),
            Replicas::Past(_) => None,
        }
    }

    /// Lets a replica continue the log, if there is one. The entries that it lacks are lost, so
    /// that other replicas pass them.
    pub fn set_log_leader(&mut self, leader: ReplicaIx) {
        self.update_log(|log, live| {
            log.fail_over_to(leader, live.has_version_fn(leader));
            for replica in (0..live.replica_count).map(ReplicaIx::from_position) {
                log.advance(replica, live.has_version_fn(replica));
            }
        });
    }

    /// Records in the log, if there is one, whether a replica hears from the leader from `now` on.
    pub fn set_contact(&mut self, replica: ReplicaIx, has_contact: bool, now: Time) {
        self.update_log(|log, _| log.set_contact(replica, has_contact, now));
    }

    #[inline]
    fn update_log(&mut self, update: impl FnOnce(&mut Log, &CurrentVersions)) {
        if let Replicas::Live(live) = self
            && let Some(mut log) = live.log.take()
        {
            update(&mut log, live);
            live.log = Some(log);
        }
    }

    /// Loads the memory that a read of a key at a replica will need. In a recorded history, no
    /// branch depends on loaded data, so the processor can overlap the loads for many keys.
    ///
    /// The result has no meaning. The caller must use it, or the compiler removes the load.
    pub fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        match self {
            Replicas::Live(live) => u64::from(live.stored_version(replica, key).number()),
            Replicas::Past(past) => past.prefetch(replica, key),
        }
    }

    /// Delivers a version to a replica, which joins it with its stored version. Returns the version
    /// that the replica stores afterward.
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
        let before = live.versions[slot];
        let after = live.rule.join(key, before, version);
        live.versions[slot] = after;

        self.update_log(|log, live| {
            if after != before {
                log.record(replica, key, after, now);
            } else if version != before {
                log.record_superseded(replica, key, version, now);
            }
            log.advance(replica, live.has_version_fn(replica));
        });
        after
    }

    /// Sets the version of a replica, even to an older one, as when its disk is lost. Returns the
    /// previous version.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn overwrite(&mut self, replica: ReplicaIx, key: KeyId, version: Version) -> Version {
        let live = self.live_mut();
        let before = live.stored_version(replica, key);
        if before == version {
            return before;
        }
        let slot = live.slot(replica, key);
        live.versions[slot] = version;

        self.update_log(|log, live| {
            log.rewind(replica, key, live.has_version_fn(replica));
            log.advance(replica, live.has_version_fn(replica));
        });
        before
    }

    /// Creates the version of a new write, by merging the write into the value of its coordinating
    /// replica. No replica has it until the policy [stores](Replicas::store) it.
    ///
    /// # Panics
    /// Replicas do not merge.
    pub fn merge_new_write(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        write: MergingWrite,
    ) -> Version {
        let live = self.live_mut();
        let stored = live.stored_version(replica, key);
        let JoinRule::Merge(states) = &mut live.rule else {
            panic!("`merge_new_write` needs replicas that were created `with_merging`")
        };

        // The replica may still be storing its earlier writes, which this one must include.
        let last = live
            .last_coordinated
            .entry((replica, key))
            .or_insert(live.initial.get(key));
        let base = states.join(key, *last, stored);
        *last = states.write(base, replica, write);
        *last
    }

    /// Records that the store accepts a change from a change stream. From now on, this version
    /// overwrites every version of the key that the store accepted earlier.
    ///
    /// Only replicas [`with_acceptance_order`](Replicas::with_acceptance_order) need this order.
    /// All other replicas ignore the call, so the caller need not know the rule.
    pub fn record_accepted(&mut self, key: KeyId, version: Version) {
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
    pub fn covers(&self, stored: Version, version: Version) -> bool {
        match self.states() {
            None => stored.number() >= version.number(),
            Some(states) => states.covers(stored, version),
        }
    }

    /// Whether a replica that holds `held` stays unchanged when it receives `version` of the same
    /// key. This differs from [`Replicas::covers`] only if the last accepted version wins, because
    /// an old version can then overwrite a newer one.
    pub fn ignores(&self, key: KeyId, stored: Version, version: Version) -> bool {
        if let Replicas::Live(live) = self
            && let JoinRule::LastAccepted(order) = &live.rule
        {
            return order.last_accepted(key, stored, version) == stored;
        }

        self.covers(stored, version)
    }

    /// The join of two versions of a key: the newer one or, with merging replicas, a version that
    /// includes all writes in both.
    pub fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            Replicas::Live(live) => live.rule.join(key, a, b),
            Replicas::Past(_) => a.max(b),
        }
    }

    /// The one of two versions of a key that the other replaces. Replicas must not merge.
    pub fn older(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        if self.join(key, a, b) == b { a } else { b }
    }

    /// The join of every replica's last version of a key.
    pub fn join_all(&mut self, key: KeyId) -> Version {
        let count = match self {
            Replicas::Live(live) => live.replica_count as u16,
            Replicas::Past(past) => past.replica_count(),
        };

        let mut joined = self.latest_version(ReplicaIx(0), key);
        for replica in (1..count).map(ReplicaIx) {
            let stored = self.latest_version(replica, key);
            joined = self.join(key, joined, stored);
        }
        joined
    }

    /// For each replica, how many of the writes that it coordinated are included in this version.
    /// The slice is empty if replicas do not merge.
    pub fn version_vector(&self, version: Version) -> &[u32] {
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

    /// The table of the merged states that versions refer to; `None` if replicas do not merge.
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

    /// Consumes the replicas and returns their expiry times, to build a [`VersionHistory`].
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn into_expirations(self) -> Expirations {
        match self {
            Replicas::Live(live) => live.expirations,
            Replicas::Past(_) => panic!("cannot move the expirations out of a recorded history"),
        }
    }

    /// Sets when the value of a version expires.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn set_expiry(&mut self, key: KeyId, version: Version, expires_at: Time) {
        self.live_mut().expirations.insert(key, version, expires_at);
    }

    /// Forgets the expiry of the version with this number, which no read will return any more.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn free_expiry(&mut self, key: KeyId, number: u32) {
        let version = Version::present(number);
        self.live_mut().expirations.remove(key, version);
    }

    #[inline]
    fn live_mut(&mut self) -> &mut CurrentVersions {
        match self {
            Replicas::Live(live) => live,
            Replicas::Past(_) => panic!("cannot change a recorded history"),
        }
    }
}

/// The current version of each key at each replica.
#[derive(Clone, Debug)]
pub struct CurrentVersions {
    replica_count: usize,
    /// This many first replicas start with the `initial` versions, and the others with nothing.
    home_count: usize,
    initial: InitialVersions,
    /// The keys that any replica has received, with their rows in `held`.
    rows: KeyRows,
    /// One version for each of these keys and each replica. The versions of one key are adjacent,
    /// because an operation usually touches several of them.
    versions: Vec<Version>,
    rule: JoinRule,
    /// If replicas merge: the last write that each has coordinated for each key.
    last_coordinated: FxHashMap<(ReplicaIx, KeyId), Version>,
    /// Present only if anything refers to positions.
    log: Option<Box<Log>>,
    expirations: Expirations,
}

impl CurrentVersions {
    #[inline]
    fn stored_version(&self, replica: ReplicaIx, key: KeyId) -> Version {
        match self.rows.get(key) {
            Some(row) => self.versions[row * self.replica_count + replica.index()],
            None if replica.index() < self.home_count => self.initial.get(key),
            None => Version::NONE,
        }
    }

    /// The position of a version in `held`. Adds a row if the key has none.
    #[inline]
    fn slot(&mut self, replica: ReplicaIx, key: KeyId) -> usize {
        let row = self.rows.get(key).unwrap_or_else(|| {
            let start = self.versions.len();
            self.versions
                .resize(start + self.home_count, self.initial.get(key));
            self.versions
                .resize(start + self.replica_count, Version::NONE);
            self.rows.insert(key)
        });
        row * self.replica_count + replica.index()
    }

    /// Tells whether a replica has a version of a key, or one that replaces it.
    fn has_version_fn(&self, replica: ReplicaIx) -> impl Fn(KeyId, Version) -> bool {
        move |key, version| {
            let stored = self.stored_version(replica, key);
            match &self.rule {
                JoinRule::Newest => stored >= version,
                JoinRule::LastAccepted(order) => {
                    order.last_accepted(key, stored, version) == stored
                }
                JoinRule::Merge(states) => states.covers(stored, version),
            }
        }
    }
}

/// What a replica keeps of two versions of a key.
#[derive(Clone, Debug)]
enum JoinRule {
    /// The version that comes later in the key's write order.
    Newest,
    /// The version that the store accepted last, even if it is older. This models a store that
    /// blindly applies every change that a change stream delivers.
    LastAccepted(Box<AcceptanceOrder>),
    /// A version that includes the writes of both.
    Merge(Box<StateTable>),
}

impl JoinRule {
    #[inline]
    fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            _ if a == Version::NONE => b,
            _ if b == Version::NONE => a,
            JoinRule::Newest => a.max(b),
            JoinRule::LastAccepted(order) => order.last_accepted(key, a, b),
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
    /// For each key and version number: the value of `count` when the store last accepted that
    /// version.
    positions: FxHashMap<(KeyId, u32), u32>,
}

impl AcceptanceOrder {
    fn accept(&mut self, key: KeyId, version: Version) {
        self.count += 1;
        self.positions.insert((key, version.number()), self.count);
    }

    /// The version that was accepted last; `a` if neither was accepted.
    fn last_accepted(&self, key: KeyId, a: Version, b: Version) -> Version {
        if self.position(key, a) >= self.position(key, b) {
            a
        } else {
            b
        }
    }

    /// The position of a version in the order. `None` if it was never accepted; `None` compares
    /// below all positions.
    fn position(&self, key: KeyId, version: Version) -> Option<u32> {
        self.positions.get(&(key, version.number())).copied()
    }
}
