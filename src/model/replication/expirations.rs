//! Tracks value TTLs, so that expired values read as "not found".
//!
//! The expiration time replicates along with the value, so expiring sends no messages and doesn't
//! count as a write.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Time, Version};

/// Expiration times for one namespace's values.
#[derive(Clone, Debug, Default)]
pub struct Expirations {
    /// Expiration times for values that have a TTL.
    expires_at: FxHashMap<(KeyId, Version), Time>,
}

impl Expirations {
    pub(super) fn insert(&mut self, key: KeyId, version: Version, expires: Time) {
        self.expires_at.insert((key, version), expires);
    }

    pub(super) fn remove(&mut self, key: KeyId, version: Version) {
        if !self.expires_at.is_empty() {
            self.expires_at.remove(&(key, version));
        }
    }

    /// Returns the expiration time for `version`, or [`Time::NEVER`] if it has no TTL.
    #[inline]
    pub fn expires_at(&self, key: KeyId, version: Version) -> Time {
        // Fast path: this runs on every read, and most scenarios have no expiring values.
        if self.expires_at.is_empty() {
            return Time::NEVER;
        }

        let expires = self.expires_at.get(&(key, version));
        expires.copied().unwrap_or(Time::NEVER)
    }

    /// Returns "not found" if `version` has expired by `now`, and `version` otherwise.
    #[inline]
    pub fn apply_expiry(&self, key: KeyId, version: Version, now: Time) -> Version {
        let expires = self.expires_at(key, version);

        // Callers pass `NEVER` as `now` to get the final state, which must still include values
        // without a TTL.
        if expires <= now && expires != Time::NEVER {
            version.expired()
        } else {
            version
        }
    }
}
