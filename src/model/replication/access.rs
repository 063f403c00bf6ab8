//! Lets observers probe what a read would return by running the same policy code as clients, but
//! without side effects. Clients get read-write access to a namespace's replicas, while observers
//! get a read-only view that discards writes.

use edgelag_base::{KeyId, ReplicaIx, Time, Version};

use super::log::Log;
use super::merged_states::{OwnedState, StateTable, StateView};
use super::replicas::Replicas;

/// A policy's handle to the versions stored on the replicas.
#[derive(Debug)]
pub enum ReplicaAccess<'a> {
    /// Mutable access for a client operation.
    ReadWrite(&'a mut Replicas),
    /// Read-only access for an observer, plus scratch space for the versions that its reads merge.
    ReadOnly(&'a Replicas, &'a mut ReadJoins),
}

impl ReplicaAccess<'_> {
    fn replicas(&self) -> &Replicas {
        match self {
            ReplicaAccess::ReadWrite(replicas) => replicas,
            ReplicaAccess::ReadOnly(replicas, _) => replicas,
        }
    }

    /// Returns the version of `key` that `replica` would serve at `now`.
    pub(super) fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        self.replicas().read(replica, key, now)
    }

    /// Returns `version`, or "not found" if it has expired by `now`.
    pub(super) fn apply_expiry(&self, key: KeyId, version: Version, now: Time) -> Version {
        self.replicas()
            .expirations()
            .apply_expiry(key, version, now)
    }

    /// Returns the replication log, if the replicas keep one.
    pub(super) fn log(&self) -> Option<&Log> {
        self.replicas().log()
    }

    /// Returns true if `replica` already stores `version` or a version that supersedes it.
    pub(super) fn holds(
        &self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        now: Time,
    ) -> bool {
        let current = self.read(replica, key, now);

        match self {
            // An observer's temporary versions aren't in the shared state table, so resolve them
            // through `joins`.
            ReplicaAccess::ReadOnly(replicas, joins) if replicas.merges() => {
                joins.covers(replicas, current, version)
            }
            _ => self.replicas().ignores(key, current, version),
        }
    }

    /// Reconciles two versions of `key` by merging them or picking the winner.
    pub(super) fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            ReplicaAccess::ReadWrite(replicas) => replicas.join(key, a, b),
            ReplicaAccess::ReadOnly(replicas, joins) => joins.join(replicas, key, a, b),
        }
    }

    /// Writes `version` to `replica` and returns the replica's resulting version. Read-only access
    /// skips the write.
    pub(super) fn store(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        now: Time,
    ) -> Version {
        match self {
            ReplicaAccess::ReadWrite(replicas) => replicas.store(replica, key, version, now),
            ReplicaAccess::ReadOnly(replicas, _) => replicas.version_at(replica, key, now),
        }
    }

    /// Rolls `replica` back to an older `version`. Does nothing if access is read-only or the
    /// replicas merge writes.
    pub(super) fn revert(&mut self, replica: ReplicaIx, key: KeyId, version: Version) {
        if let ReplicaAccess::ReadWrite(replicas) = self
            && !replicas.merges()
        {
            replicas.overwrite(replica, key, version);
        }
    }
}

/// The lowest temporary version number. The shared state table never grows this large, so its
/// version numbers can't collide with temporary ones.
const FIRST_TEMPORARY: u32 = 1 << 30;

/// Scratch space for the merged states that observer reads produce. Only used when replicas merge
/// writes.
///
/// Interning these states in the shared table would shift the version numbers that clients see
/// later. Instead, a state that's missing from the table gets a temporary version number, visible
/// only to observers.
#[derive(Debug, Default)]
pub struct ReadJoins {
    /// States indexed by version number minus [`FIRST_TEMPORARY`].
    temporary: Vec<OwnedState>,
}

impl ReadJoins {
    /// Extends [`Replicas::covers`] to handle temporary versions.
    pub fn covers(&self, replicas: &Replicas, current: Version, version: Version) -> bool {
        match replicas.states() {
            Some(table) => self
                .state(table, current)
                .covers(self.state(table, version)),
            None => replicas.covers(current, version),
        }
    }

    /// Extends [`Replicas::version_vector`] to handle temporary versions.
    pub fn included<'a>(&'a self, replicas: &'a Replicas, version: Version) -> &'a [u32] {
        match replicas.states() {
            Some(table) => self.state(table, version).included(),
            None => &[],
        }
    }

    /// Joins two versions like [`Replicas::join`], but allocates a temporary version if the result
    /// is a new state.
    fn join(&mut self, replicas: &Replicas, key: KeyId, a: Version, b: Version) -> Version {
        let Some(table) = replicas.states() else {
            return if replicas.ignores(key, a, b) { a } else { b };
        };

        let state_a = self.state(table, a);
        let state_b = self.state(table, b);
        if state_b.covers(state_a) {
            return b;
        }
        if state_a.covers(state_b) {
            return a;
        }

        let joined = state_a.join(state_b);
        if let Some(existing_version) = table.known_join(key, joined.view()) {
            return existing_version;
        }

        let number = FIRST_TEMPORARY + self.temporary.len() as u32;
        let version = Version::new(number, joined.view().is_absent());
        self.temporary.push(joined);
        version
    }

    fn state<'a>(&'a self, table: &'a StateTable, version: Version) -> StateView<'a> {
        match version.number().checked_sub(FIRST_TEMPORARY) {
            Some(index) => self.temporary[index as usize].view(),
            None => table.state(version),
        }
    }
}
