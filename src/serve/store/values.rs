//! Keys and values of a namespace. The simulation knows only their numbers and versions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use edgelag_base::{Duration, KeyId, Time, Version};
use edgelag_model::case::Namespace;

use super::error::StoreError;
use super::resources::{Quota, Reservation};
use crate::scenario::EntryPoint;

/// Messages are assumed to arrive within this time, or never.
const IN_TRANSIT: Duration = Duration::from_secs(60);

/// A value to put.
#[derive(Clone, Debug)]
pub(crate) struct NewValue {
    pub(crate) bytes: Bytes,
    /// Returned unchanged by gets and lists.
    pub(crate) metadata: Option<String>,
    /// The simulated time after which it expires.
    pub(crate) ttl: Option<Duration>,
    /// The client's own time of expiry, which lists return unchanged.
    pub(crate) expiration: Option<u64>,
}

/// What a client has put under a key.
#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) bytes: Bytes,
    pub(crate) metadata: Option<String>,
    /// Only for lists. The simulation decides what a read finds.
    pub(super) expiration: Option<u64>,
    _room: Reservation,
}

impl Content {
    /// Takes the room for a value from `quota`, until the content is dropped.
    pub(super) fn new(value: &NewValue, quota: &Quota) -> Result<Content, StoreError> {
        let size = value.bytes.len() + value.metadata.as_ref().map_or(0, String::len);
        let Some(room) = quota.reserve(size) else {
            return Err(StoreError::NoRoomForValues {
                limit: quota.limit(),
            });
        };

        Ok(Content {
            bytes: value.bytes.clone(),
            metadata: value.metadata.clone(),
            expiration: value.expiration,
            _room: room,
        })
    }
}

/// A key, with the name that its client uses for the namespace.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct KeyName {
    namespace: String,
    key: String,
}

impl KeyName {
    pub(super) fn new(entry_point: &EntryPoint, key: &str) -> KeyName {
        KeyName {
            namespace: entry_point.name.clone(),
            key: key.to_owned(),
        }
    }
}

/// How much a namespace stores.
#[derive(Clone, Copy, Debug)]
pub(super) struct Usage {
    pub(super) keys: usize,
    /// The size of all values.
    pub(super) bytes: usize,
}

/// The keys and values of a namespace.
#[derive(Debug, Default)]
pub(super) struct Values {
    numbers: BTreeMap<KeyName, KeyId>,
    /// By number.
    keys: Vec<Key>,
    max_keys: usize,
    /// Numbers that can be used again.
    free: Vec<KeyId>,
    /// Numbers without a key, which caches may still know as "not found".
    retired: Vec<KeyId>,
    bytes: usize,
    /// The longest time for which a value can be on its way or in caches, by their own rules.
    cached: Duration,
    last_release: Time,
}

#[derive(Debug, Default)]
struct Key {
    /// The values with the numbers of their versions.
    written: Vec<(u32, Arc<Content>)>,
    /// The oldest version with a value that a replica had, or could still get, at the time
    /// `checked`.
    oldest: u32,
    checked: Time,
    last_use: Time,
    /// The longest time in caches that a read has asked for.
    cache_ttl: Duration,
}

impl Key {
    /// Drops the values that no replica had at the last check. Returns their size in bytes.
    fn drop_old_values(&mut self) -> usize {
        let dropped = self
            .written
            .extract_if(.., |(version, _)| *version < self.oldest);
        dropped.map(|(_, content)| content.bytes.len()).sum()
    }
}

/// The number of the oldest version with a value that replicas with these versions have, or can
/// still get.
fn oldest_reachable(held: &[Version]) -> u32 {
    held.iter()
        .map(|version| version.number() + u32::from(version.is_absent()))
        .min()
        .unwrap_or(0)
}

impl Values {
    pub(super) fn new(namespace: &Namespace) -> Values {
        let mut cached = IN_TRANSIT;
        for tier in namespace.lifetimes() {
            cached += tier.max_served_on_error();
        }
        Values {
            max_keys: namespace.catalog.count(),
            cached,
            ..Values::default()
        }
    }

    /// The number of a key that is used now, after [`Values::check_room`].
    pub(super) fn number(
        &mut self,
        name: KeyName,
        now: Time,
        cache_ttl: Option<Duration>,
    ) -> KeyId {
        let number = self.find(&name).unwrap_or_else(|| self.unused_number());
        self.numbers.insert(name, number);

        let key = &mut self.keys[number];
        key.last_use = now;
        key.cache_ttl = key.cache_ttl.max(cache_ttl.unwrap_or_default());
        number
    }

    /// The next number, or else a free one.
    fn unused_number(&mut self) -> KeyId {
        if self.keys.len() == self.max_keys {
            return self.free.pop().expect("there is room");
        }
        self.keys.push(Key::default());
        KeyId(self.keys.len() as u32 - 1)
    }

    /// The number of a known key.
    pub(super) fn find(&self, name: &KeyName) -> Option<KeyId> {
        self.numbers.get(name).copied()
    }

    /// All keys that have a number, and all values that a read may still return.
    pub(super) fn known(&self) -> Usage {
        Usage {
            keys: self.numbers.len(),
            bytes: self.bytes,
        }
    }

    /// Checks that there are numbers for those keys that are new.
    pub(super) fn check_room(&self, names: &BTreeSet<KeyName>) -> Result<(), StoreError> {
        let new = names
            .iter()
            .filter(|name| self.find(name).is_none())
            .count();
        let room = self.max_keys - self.keys.len() + self.free.len();
        if new > room {
            return Err(StoreError::NoRoomForKeys {
                limit: self.max_keys,
            });
        }
        Ok(())
    }

    /// Stores the value of a version.
    pub(super) fn store(&mut self, key: KeyId, version: Version, content: Arc<Content>) {
        self.bytes += content.bytes.len();
        self.keys[key].written.push((version.number(), content));
    }

    /// The value of a version; `None` if it is a delete, was never written, or has expired.
    pub(super) fn get(&self, key: KeyId, version: Version) -> Option<&Arc<Content>> {
        if version.is_absent() {
            return None;
        }
        self.keys[key]
            .written
            .iter()
            .rev()
            .find(|(number, _)| *number == version.number())
            .map(|(_, content)| content)
    }

    /// If all caches have been renewed since the last release: drops the values that no replica had
    /// then, and frees the numbers of unused keys without values. Returns these keys. `held` gives
    /// the versions of a key at all replicas.
    pub(super) fn release(
        &mut self,
        now: Time,
        held: impl Fn(KeyId) -> Vec<Version>,
    ) -> Vec<KeyId> {
        if now.since(self.last_release) < self.cached {
            return Vec::new();
        }
        self.last_release = now;

        let mut unused = Vec::new();
        self.numbers.retain(|_, &mut number| {
            let key = &mut self.keys[number];
            // Both tiers follow the time that a read asks for.
            if now.since(key.checked) < self.cached + key.cache_ttl + key.cache_ttl {
                return true;
            }

            let was_used = key.last_use > key.checked;
            self.bytes -= key.drop_old_values();
            key.oldest = oldest_reachable(&held(number));
            key.checked = now;
            if was_used || !key.written.is_empty() {
                return true;
            }

            key.cache_ttl = Duration::ZERO;
            unused.push(number);
            false
        });

        self.free.append(&mut self.retired);
        self.retired.clone_from(&unused);
        unused
    }

    /// The keys with a prefix after the key `after`, in order of their names.
    pub(super) fn list<'v>(
        &'v self,
        entry_point: &'v EntryPoint,
        prefix: &'v str,
        after: Option<&str>,
    ) -> impl Iterator<Item = (&'v String, KeyId)> {
        let start = match after {
            Some(after) if after >= prefix => Bound::Excluded(KeyName::new(entry_point, after)),
            _ => Bound::Included(KeyName::new(entry_point, prefix)),
        };
        self.numbers
            .range((start, Bound::Unbounded))
            .take_while(move |(name, _)| {
                name.namespace == entry_point.name && name.key.starts_with(prefix)
            })
            .map(|(name, &number)| (&name.key, number))
    }
}
