//! Values that expire, as the locations of clients see them.

use crate::namespace::NamespaceState;
use edgelag_core::base::{KeyId, Time, Version};
use edgelag_core::model::cache::Snapshot;

impl NamespaceState<'_> {
    /// When the value of a version expires; [`Time::NEVER`] if it does not.
    #[inline]
    pub(crate) fn expiry(&self, key: KeyId, version: Version) -> Time {
        self.replicas.expirations().expires_at(key, version)
    }

    /// The answer of a location that has this value at `now`: "not found" if the value has expired,
    /// unless caches serve expired values.
    #[inline]
    pub(crate) fn without_expired(&self, key: KeyId, snapshot: Snapshot, now: Time) -> Snapshot {
        if self.spec.serves_expired {
            snapshot
        } else {
            Snapshot {
                version: self
                    .replicas
                    .expirations()
                    .apply_expiry(key, snapshot.version, now),
                ..snapshot
            }
        }
    }
}
