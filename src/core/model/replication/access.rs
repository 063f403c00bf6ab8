//! ReplicaAccess of a policy to the replicas of its namespace: read-write for clients, read-only for
//! observers. The policy behaves the same in both cases; writes of an observer have no effect.

use super::read_joins::ReadJoins;
use super::replicas::{CurrentVersions, Replicas};
use crate::base::{KeyId, ReplicaIx, Time, Version};

/// Access to the versions of the replicas.
#[derive(Debug)]
pub enum ReplicaAccess<'a> {
    /// For a client's operation.
    ReadWrite(&'a mut Replicas),
    /// For an observer's read, with the joins it has computed.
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
    pub(super) fn version_at(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        self.replicas().read(replica, key, now)
    }

    /// The newest version of a key that any replica stored at a time.
    pub(super) fn newest_at(&self, key: KeyId, at: Time) -> Version {
        self.replicas().newest_at(key, at)
    }

    /// Whether a replica that holds `held` ignores `version` of the same key.
    pub(super) fn covers(&self, key: KeyId, held: Version, version: Version) -> bool {
        match self {
            ReplicaAccess::ReadOnly(replicas, joins) if replicas.merges() => {
                joins.covers(replicas, held, version)
            }
            _ => self.replicas().ignores(key, held, version),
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

    /// Returns a replica to an older version if access is read-write and replicas do not merge.
    pub(super) fn revert(&mut self, replica: ReplicaIx, key: KeyId, version: Version, now: Time) {
        if let ReplicaAccess::ReadWrite(replicas) = self
            && !replicas.merges()
        {
            let before = replicas.replace(replica, key, version);
            replicas
                .recent_mut()
                .iter_mut()
                .for_each(|recent| recent.record(now, key, replica, before));
        }
    }
}

impl Replicas {
    /// Makes replicas keep the change that was accepted last instead of the newest one.
    pub fn with_arrivals(mut self) -> Replicas {
        if let Replicas::Live(live) = &mut self {
            live.arrivals = Some(Box::default());
        }
        self
    }

    /// A change is accepted. Does nothing if replicas compare versions.
    pub fn accept(&mut self, key: KeyId, version: Version) {
        if let Replicas::Live(CurrentVersions {
            arrivals: Some(arrivals),
            ..
        }) = self
        {
            arrivals.accept(key, version);
        }
    }

    /// Whether a replica that holds `held` ignores `version` of the same key.
    pub(super) fn ignores(&self, key: KeyId, held: Version, version: Version) -> bool {
        match self {
            Replicas::Live(CurrentVersions {
                arrivals: Some(arrivals),
                ..
            }) => arrivals.last_of(key, held, version) == held,
            _ => self.covers(held, version),
        }
    }
}
