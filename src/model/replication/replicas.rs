//! Tracks which version of each key is stored on each replica.
//!
//! [`Replicas`] is either *live* state that writes mutate, or a *recorded history*. The simulation
//! builds a history only after the last write, so it is read-only and writing to it panics.
//!
//! A live replica resolves conflicts between stored and incoming versions with one of three rules:
//!
//! | Rule | Enabled by | Call before each write |
//! |---|---|---|
//! | newest wins | [`Replicas::new`] | nothing |
//! | last accepted wins | [`Replicas::with_acceptance_order`] | [`Replicas::record_accepted`] |
//! | merge | [`Replicas::with_merging`] | [`Replicas::merge_new_write`] |
//!
//! [`Replicas::store`] applies the rule, and only [`Replicas::overwrite`] bypasses it. Both update
//! the [`Log`], if enabled.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, KeyRows, ReplicaIx, Time, Version};

use super::expirations::Expirations;
use super::history::VersionHistory;
use super::log::Log;
use super::merged_states::{MergingWrite, StateTable};

/// The version of every key on every replica, as either live state or a recorded history.
#[derive(Clone, Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "a namespace has one, and every read uses it"
)]
pub enum Replicas {
    /// Mutable state that is updated as writes arrive.
    Live(CurrentVersions),
    /// A read-only history that already includes every write.
    Past(Arc<VersionHistory>),
}

impl Replicas {
    /// Creates `count` live replicas seeded with the `initial` versions. The newest version wins
    /// conflicts.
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

    /// Marks `first` and all later replicas as sloppy quorum stand-ins, which start empty. Must be
    /// called before any write.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    #[must_use]
    pub fn with_stand_ins(mut self, first: ReplicaIx) -> Replicas {
        self.live_mut().home_count = first.index();
        self
    }

    /// Resolves conflicts by merging values instead of keeping the newest.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    #[must_use]
    pub fn with_merging(mut self) -> Replicas {
        let live = self.live_mut();
        live.rule = JoinRule::Merge(Box::new(StateTable::new(live.replica_count)));
        self
    }

    /// Resolves conflicts in favor of the most recently [accepted](Replicas::record_accepted)
    /// change, even if it carries an older version.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    #[must_use]
    pub fn with_acceptance_order(mut self) -> Replicas {
        self.live_mut().rule = JoinRule::LastAccepted(Box::default());
        self
    }

    /// Enables a replication log that records changes at `leader`. Must be called before any write.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    #[must_use]
    pub fn with_log(mut self, leader: ReplicaIx) -> Replicas {
        let live = self.live_mut();
        let log = Log::new(leader, live.replica_count, live.initial);
        live.log = Some(Box::new(log));
        self
    }

    /// Returns the version of `key` stored on `replica` at `now`, ignoring expiry.
    pub fn version_at(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        match self {
            Replicas::Live(live) => live.stored_version(replica, key),
            Replicas::Past(past) => past.version_at(replica, key, now),
        }
    }

    /// Returns the version of `key` on `replica` after all writes so far, ignoring expiry. For a
    /// recorded history, that is the final version.
    #[inline]
    pub fn latest_version(&self, replica: ReplicaIx, key: KeyId) -> Version {
        // `NEVER` is an upper bound on every change's timestamp.
        self.version_at(replica, key, Time::NEVER)
    }

    /// Reads `key` from `replica` at `now`. An expired version reads as "not found".
    #[inline]
    pub fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        let stored = self.version_at(replica, key, now);
        self.expirations().apply_expiry(key, stored, now)
    }

    /// Returns the keys that at least one replica has received, in ascending order. All other keys
    /// are still in their initial state.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    pub fn received_keys(&self) -> Vec<KeyId> {
        match self {
            Replicas::Live(live) => live.rows.iter_sorted().map(|(key, _)| key).collect(),
            Replicas::Past(_) => panic!("a recorded history does not list its keys"),
        }
    }

    /// Returns the replication log, if [`with_log`](Replicas::with_log) enabled one.
    #[inline]
    pub fn log(&self) -> Option<&Log> {
        match self {
            Replicas::Live(live) => live.log.as_deref(),
            Replicas::Past(_) => None,
        }
    }

    /// Hands the log, if any, to a new leader. Drops the entries that `leader` is missing, so other
    /// replicas can advance past them.
    pub fn set_log_leader(&mut self, leader: ReplicaIx) {
        self.update_log(|log, live| {
            log.fail_over_to(leader, live.has_version_fn(leader));
            for replica in (0..live.replica_count).map(ReplicaIx::from_position) {
                log.advance(replica, live.has_version_fn(replica));
            }
        });
    }

    /// Records whether `replica` is in contact with the leader as of `now`. Does nothing without a
    /// log.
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

    /// Warms the CPU cache for a read of `key` at `replica`. For a recorded history, no branch
    /// depends on the loaded data, so the CPU can overlap cache misses across many keys.
    ///
    /// The return value is meaningless, but the caller must consume it or the load is optimized
    /// away.
    pub fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        match self {
            Replicas::Live(live) => u64::from(live.stored_version(replica, key).number()),
            Replicas::Past(past) => past.prefetch(replica, key),
        }
    }

    /// Resolves the conflict between `version` and the version already on `replica`, then stores
    /// and returns the result.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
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

    /// Replaces the stored version unconditionally and returns the previous one. This can roll a
    /// replica back, for example after disk loss.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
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

    /// Merges `write` into the coordinating replica's value and returns the new version. The
    /// version isn't on any replica until the policy [stores](Replicas::store) it.
    ///
    /// # Panics
    /// Panics if merging is not enabled.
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

        // The new version must include this replica's earlier writes, which may still be in flight.
        let last = live
            .last_coordinated
            .entry((replica, key))
            .or_insert(live.initial.get(key));
        let base = states.join(key, *last, stored);
        *last = states.write(base, replica, write);
        *last
    }

    /// Records that the store accepted `version` from a change stream. The version now supersedes
    /// every previously accepted version of `key`.
    ///
    /// This is a no-op without [`with_acceptance_order`](Replicas::with_acceptance_order), so
    /// callers don't need to check which rule is active.
    pub fn record_accepted(&mut self, key: KeyId, version: Version) {
        if let Replicas::Live(live) = self
            && let JoinRule::LastAccepted(order) = &mut live.rule
        {
            order.accept(key, version);
        }
    }

    /// Returns true if replicas merge concurrent writes, in which case a key's versions are only
    /// partially ordered.
    pub fn merges(&self) -> bool {
        self.states().is_some()
    }

    /// Returns true if `stored` is at least as new as `version` or, with merging, includes all of
    /// its writes. Both versions must belong to the same key.
    #[inline]
    pub fn covers(&self, stored: Version, version: Version) -> bool {
        match self.states() {
            None => stored.number() >= version.number(),
            Some(states) => states.covers(stored, version),
        }
    }

    /// Returns true if delivering `version` to a replica that holds `stored` is a no-op.
    ///
    /// This matches [`Replicas::covers`] except under last-accepted-wins, where an older version
    /// can overwrite a newer one.
    pub fn ignores(&self, key: KeyId, stored: Version, version: Version) -> bool {
        if let Replicas::Live(live) = self
            && let JoinRule::LastAccepted(order) = &live.rule
        {
            return order.last_accepted(key, stored, version) == stored;
        }

        self.covers(stored, version)
    }

    /// Resolves a conflict between two versions of `key`. Returns the winner or, with merging, a
    /// version that includes the writes in both.
    pub fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            Replicas::Live(live) => live.rule.join(key, a, b),
            Replicas::Past(_) => a.max(b),
        }
    }

    /// Returns whichever of `a` and `b` loses conflict resolution. Merging must be disabled.
    pub fn older(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        if self.join(key, a, b) == b { a } else { b }
    }

    /// Joins the latest versions of `key` across all replicas.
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

    /// Returns the version vector: how many writes `version` includes from each coordinating
    /// replica. The slice is empty if merging is disabled.
    pub fn version_vector(&self, version: Version) -> &[u32] {
        match self.states() {
            Some(states) => states.state(version).included(),
            None => &[],
        }
    }

    /// Returns the number of concurrent siblings in `version`, or 0 if merging is disabled.
    pub fn siblings(&self, version: Version) -> u32 {
        match self.states() {
            Some(states) => states.state(version).siblings(),
            None => 0,
        }
    }

    /// Returns the table that maps versions to merged states, or `None` if merging is disabled.
    #[inline]
    pub(super) fn states(&self) -> Option<&StateTable> {
        if let Replicas::Live(live) = self
            && let JoinRule::Merge(states) = &live.rule
        {
            return Some(states);
        }

        None
    }

    /// Returns the expiry times, which all replicas share.
    #[inline]
    pub fn expirations(&self) -> &Expirations {
        match self {
            Replicas::Live(live) => &live.expirations,
            Replicas::Past(past) => past.expirations(),
        }
    }

    /// Extracts the expiry times, for use in building a [`VersionHistory`].
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    pub fn into_expirations(self) -> Expirations {
        match self {
            Replicas::Live(live) => live.expirations,
            Replicas::Past(_) => panic!("cannot move the expirations out of a recorded history"),
        }
    }

    /// Sets the expiry time for one version of `key`.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
    pub fn set_expiry(&mut self, key: KeyId, version: Version, expires_at: Time) {
        self.live_mut().expirations.insert(key, version, expires_at);
    }

    /// Frees the expiry entry for version `number` of `key`. Call this only once no read can return
    /// that version.
    ///
    /// # Panics
    /// Panics if `self` is a recorded history.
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

/// Live replica state: the current version of every key on every replica.
#[derive(Clone, Debug)]
pub struct CurrentVersions {
    replica_count: usize,
    /// Replicas below this index start with the `initial` versions. The rest are stand-ins and
    /// start empty.
    home_count: usize,
    initial: InitialVersions,
    /// Maps each key that any replica has received to its row in `versions`.
    rows: KeyRows,
    /// A row-major matrix with one row per key and one column per replica. An operation usually
    /// touches one key on several replicas, so this layout improves locality.
    versions: Vec<Version>,
    rule: JoinRule,
    /// The last write that each replica coordinated for each key. Used only with merging.
    last_coordinated: FxHashMap<(ReplicaIx, KeyId), Version>,
    /// The replication log, kept only when log positions are needed.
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

    /// Returns the index into `versions` for `key` on `replica`, allocating the key's row on first
    /// use.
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

    /// Returns a predicate that tests whether `replica` has a given version or one that supersedes
    /// it.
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

/// The conflict resolution rule for two versions of a key.
#[derive(Clone, Debug)]
enum JoinRule {
    /// Keeps the later version in the key's write order.
    Newest,
    /// Keeps the most recently accepted version, even if it is older. This models a store that
    /// applies a change stream without comparing versions.
    LastAccepted(Box<AcceptanceOrder>),
    /// Merges both versions into one that includes all their writes.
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

/// The order in which a store accepted changes from a stream. A redelivered change moves to the
/// end.
#[derive(Clone, Debug, Default)]
struct AcceptanceOrder {
    /// The number of change stream events accepted so far.
    count: u32,
    /// Maps a key and version number to the sequence number assigned when that version was last
    /// accepted.
    positions: FxHashMap<(KeyId, u32), u32>,
}

impl AcceptanceOrder {
    fn accept(&mut self, key: KeyId, version: Version) {
        self.count += 1;
        self.positions.insert((key, version.number()), self.count);
    }

    /// Returns whichever version was accepted most recently, or `a` if neither was accepted.
    fn last_accepted(&self, key: KeyId, a: Version, b: Version) -> Version {
        if self.position(key, a) >= self.position(key, b) {
            a
        } else {
            b
        }
    }

    /// Returns the version's sequence number, or `None` if it was never accepted. `None` sorts
    /// before any `Some`.
    fn position(&self, key: KeyId, version: Version) -> Option<u32> {
        self.positions.get(&(key, version.number())).copied()
    }
}
