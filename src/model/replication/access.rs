//! Access of a policy to the replicas of its namespace: read-write for clients, read-only for
//! observers. The policy behaves the same in both cases; writes of an observer have no effect.

use edgelag_base::{KeyId, ReplicaIx, Time, Version};

use super::log::Log;
use super::merged_states::{OwnedState, StateTable, StateView};
use super::replicas::Replicas;

/// The versions of the replicas, as a policy sees and changes them.
#[derive(Debug)]
pub enum ReplicaAccess<'a> {
    /// For a client's operation.
    ReadWrite(&'a mut Replicas),
    /// For an observer's read, with the joins that it has computed.
    ReadOnly(&'a Replicas, &'a mut ReadJoins),
}

impl ReplicaAccess<'_> {
    fn replicas(&self) -> &Replicas {
        match self {
            ReplicaAccess::ReadWrite(replicas) => replicas,
            ReplicaAccess::ReadOnly(replicas, _) => replicas,
        }
    }

    /// The version that a replica returns to a read of a key at `now`.
    pub(super) fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        self.replicas().read(replica, key, now)
    }

    /// Returns `version`, or "not found" if it has expired by `now`.
    pub(super) fn apply_expiry(&self, key: KeyId, version: Version, now: Time) -> Version {
        self.replicas()
            .expirations()
            .apply_expiry(key, version, now)
    }

    /// The log, if the replicas keep one.
    pub(super) fn log(&self) -> Option<&Log> {
        self.replicas().log()
    }

    /// Whether a replica has `version`, or one that makes it ignore `version`.
    pub(super) fn holds(
        &self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        now: Time,
    ) -> bool {
        let current = self.read(replica, key, now);

        match self {
            // Only the observer knows the states of its temporary versions.
            ReplicaAccess::ReadOnly(replicas, joins) if replicas.merges() => {
                joins.covers(replicas, current, version)
            }
            _ => self.replicas().ignores(key, current, version),
        }
    }

    /// The join of two versions of a key.
    pub(super) fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            ReplicaAccess::ReadWrite(replicas) => replicas.join(key, a, b),
            ReplicaAccess::ReadOnly(replicas, joins) => joins.join(replicas, key, a, b),
        }
    }

    /// Stores a version at a replica if access is read-write. Returns the version that the replica
    /// then has.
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

    /// Returns a replica to an older version if access is read-write. Replicas that merge never
    /// go back.
    pub(super) fn revert(&mut self, replica: ReplicaIx, key: KeyId, version: Version) {
        if let ReplicaAccess::ReadWrite(replicas) = self
            && !replicas.merges()
        {
            replicas.overwrite(replica, key, version);
        }
    }
}

/// Version numbers from this one on are temporary. The shared table never has that many states, so
/// the two ranges do not overlap.
const FIRST_TEMPORARY: u32 = 1 << 30;

/// The joins that the reads of observers have computed. Only replicas that merge need them.
///
/// An observer must not add states to the shared table, because that would change the version
/// numbers that clients see later. So a join that is not in the table gets a temporary number,
/// which only observers see.
#[derive(Debug, Default)]
pub struct ReadJoins {
    /// The states of the versions from [`FIRST_TEMPORARY`] on.
    temporary: Vec<OwnedState>,
}

impl ReadJoins {
    /// Like [`Replicas::covers`], but also for temporary versions.
    pub fn covers(&self, replicas: &Replicas, current: Version, version: Version) -> bool {
        match replicas.states() {
            Some(table) => self
                .state(table, current)
                .covers(self.state(table, version)),
            None => replicas.covers(current, version),
        }
    }

    /// Like [`Replicas::included`], but also for temporary versions.
    pub fn included<'a>(&'a self, replicas: &'a Replicas, version: Version) -> &'a [u32] {
        match replicas.states() {
            Some(table) => self.state(table, version).included(),
            None => &[],
        }
    }

    /// Like [`Replicas::join`], but a new state becomes a temporary version.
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
