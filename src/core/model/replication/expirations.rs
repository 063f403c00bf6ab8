//! Values that expire. A write can set a time from which its value reads as "not found". This time
//! travels with the value, so the expiry needs no message and is no write.

use rustc_hash::FxHashMap;

use crate::base::{KeyId, Time, Version};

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

    /// When the value of a version expires; [`Time::NEVER`] if it does not.
    #[inline]
    pub fn of(&self, key: KeyId, version: Version) -> Time {
        // Every read asks, and in most scenarios nothing expires.
        if self.expires_at.is_empty() {
            return Time::NEVER;
        }

        let expires = self.expires_at.get(&(key, version));
        expires.copied().unwrap_or(Time::NEVER)
    }

    /// The version that a read finds at `now`: after its expiry, "not found".
    #[inline]
    pub fn found(&self, key: KeyId, version: Version, now: Time) -> Version {
        let expires = self.of(key, version);

        // `now` itself can be `NEVER`, which callers use to ask for the final state.
        if expires <= now && expires != Time::NEVER {
            version.expired()
        } else {
            version
        }
    }
}
