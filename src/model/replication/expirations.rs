//! Values that expire. A write can set a time from which its value reads as "not found". Every
//! replica that has the value also knows this time, so an expiry sends no message and does not
//! count as a write.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Time, Version};

/// When the values of a namespace expire.
#[derive(Clone, Debug, Default)]
pub struct Expirations {
    /// Has entries only for values that expire.
    expires_at: FxHashMap<(KeyId, Version), Time>,
}

impl Expirations {
    /// Sets when the value of a version expires.
    pub(super) fn insert(&mut self, key: KeyId, version: Version, expires: Time) {
        self.expires_at.insert((key, version), expires);
    }

    /// Forgets the expiry of a version.
    pub(super) fn remove(&mut self, key: KeyId, version: Version) {
        if !self.expires_at.is_empty() {
            self.expires_at.remove(&(key, version));
        }
    }

    /// When the value of a version expires; [`Time::NEVER`] if it does not.
    #[inline]
    pub fn expires_at(&self, key: KeyId, version: Version) -> Time {
        // A fast path: every read calls this, and in most scenarios nothing expires.
        if self.expires_at.is_empty() {
            return Time::NEVER;
        }

        let expires = self.expires_at.get(&(key, version));
        expires.copied().unwrap_or(Time::NEVER)
    }

    /// What a read at `now` returns for a stored version: the version itself, or "not found" if it
    /// has expired.
    #[inline]
    pub fn apply_expiry(&self, key: KeyId, version: Version, now: Time) -> Version {
        let expires = self.expires_at(key, version);

        // A caller that wants the final state passes `NEVER` as `now`. A value without an expiry
        // must not expire even then.
        if expires <= now && expires != Time::NEVER {
            version.expired()
        } else {
            version
        }
    }
}
