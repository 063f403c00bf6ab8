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
const MAX_MESSAGE_DELAY: Duration = Duration::from_secs(60);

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
    _reservation: Reservation,
}

impl Content {
    /// Takes the room for a value from `quota`, until the content is dropped.
    pub(super) fn new(value: &NewValue, quota: &Quota) -> Result<Content, StoreError> {
        let size = value.bytes.len() + value.metadata.as_ref().map_or(0, String::len);
        let Some(reservation) = quota.reserve(size) else {
            return Err(StoreError::NoRoomForValues {
                limit: quota.limit(),
            });
        };

        Ok(Content {
            bytes: value.bytes.clone(),
            metadata: value.metadata.clone(),
            expiration: value.expiration,
            _reservation: reservation,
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
    ids: BTreeMap<KeyName, KeyId>,
    /// By number.
    keys: Vec<KeyState>,
    max_keys: usize,
    /// Numbers that can be used again.
    free: Vec<KeyId>,
    /// Numbers without a key, which caches may still know as "not found".
    retired: Vec<KeyId>,
    bytes: usize,
    /// The longest time for which a value can be on its way or in caches, by their own rules.
    grace_period: Duration,
    last_gc: Time,
}

#[derive(Debug, Default)]
struct KeyState {
    /// The values with the numbers of their versions.
    versions: Vec<(u32, Arc<Content>)>,
    /// The oldest version with a value that a replica had, or could still get, at the time
    /// `checked`.
    oldest_reachable: u32,
    checked_at: Time,
    last_use: Time,
    /// The longest time in caches that a read has asked for.
    max_cache_ttl: Duration,
}

impl KeyState {
    /// Drops the values that no replica had at the last check. Returns their size in bytes.
    fn drop_old_values(&mut self) -> usize {
        let dropped = self
            .versions
            .extract_if(.., |(version, _)| *version < self.oldest_reachable);
        dropped.map(|(_, content)| content.bytes.len()).sum()
    }
}

/// The number of the oldest version with a value that replicas with these versions have, or can
/// still get.
fn oldest_reachable(replica_versions: &[Version]) -> u32 {
    replica_versions
        .iter()
        .map(|version| version.number() + u32::from(version.is_absent()))
        .min()
        .unwrap_or(0)
}

impl Values {
    pub(super) fn new(namespace: &Namespace) -> Values {
        let mut grace_period = MAX_MESSAGE_DELAY;
        for tier in namespace.lifetimes() {
            grace_period += tier.max_served_on_error();
        }
        Values {
            max_keys: namespace.catalog.count(),
            grace_period,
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
        let id = self.find(&name).unwrap_or_else(|| self.allocate_id());
        self.ids.insert(name, id);

        let key = &mut self.keys[id];
        key.last_use = now;
        key.max_cache_ttl = key.max_cache_ttl.max(cache_ttl.unwrap_or_default());
        id
    }

    /// The next number, or else a free one.
    fn allocate_id(&mut self) -> KeyId {
        if self.keys.len() == self.max_keys {
            return self.free.pop().expect("there is room");
        }
        self.keys.push(KeyState::default());
        KeyId(self.keys.len() as u32 - 1)
    }

    /// The number of a known key.
    pub(super) fn find(&self, name: &KeyName) -> Option<KeyId> {
        self.ids.get(name).copied()
    }

    /// All keys that have a number, and all values that a read may still return.
    pub(super) fn retained_usage(&self) -> Usage {
        Usage {
            keys: self.ids.len(),
            bytes: self.bytes,
        }
    }

    /// Checks that there are numbers for those keys that are new.
    pub(super) fn check_room(&self, names: &BTreeSet<KeyName>) -> Result<(), StoreError> {
        let new_keys = names
            .iter()
            .filter(|name| self.find(name).is_none())
            .count();
        let available_ids = self.max_keys - self.keys.len() + self.free.len();
        if new_keys > available_ids {
            return Err(StoreError::NoRoomForKeys {
                limit: self.max_keys,
            });
        }
        Ok(())
    }

    /// Stores the value of a version.
    pub(super) fn store(&mut self, key: KeyId, version: Version, content: Arc<Content>) {
        self.bytes += content.bytes.len();
        self.keys[key].versions.push((version.number(), content));
    }

    /// The value of a version; `None` if it is a delete, was never written, or has expired.
    pub(super) fn get(&self, key: KeyId, version: Version) -> Option<&Arc<Content>> {
        if version.is_absent() {
            return None;
        }
        self.keys[key]
            .versions
            .iter()
            .rev()
            .find(|(number, _)| *number == version.number())
            .map(|(_, content)| content)
    }

    /// If all caches have been renewed since the last release: drops the values that no replica had
    /// then, and frees the numbers of unused keys without values. Returns these keys. `held` gives
    /// the versions of a key at all replicas.
    pub(super) fn collect_garbage(
        &mut self,
        now: Time,
        replica_versions: impl Fn(KeyId) -> Vec<Version>,
    ) -> Vec<KeyId> {
        if now.since(self.last_gc) < self.grace_period {
            return Vec::new();
        }
        self.last_gc = now;

        let mut unused_ids = Vec::new();
        self.ids.retain(|_, &mut id| {
            let key = &mut self.keys[id];
            // Both tiers follow the time that a read asks for.
            if now.since(key.checked_at) < self.grace_period + key.max_cache_ttl + key.max_cache_ttl
            {
                return true;
            }

            let was_used = key.last_use > key.checked_at;
            self.bytes -= key.drop_old_values();
            key.oldest_reachable = oldest_reachable(&replica_versions(id));
            key.checked_at = now;
            if was_used || !key.versions.is_empty() {
                return true;
            }

            key.max_cache_ttl = Duration::ZERO;
            unused_ids.push(id);
            false
        });

        self.free.append(&mut self.retired);
        self.retired.clone_from(&unused_ids);
        unused_ids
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
        self.ids
            .range((start, Bound::Unbounded))
            .take_while(move |(name, _)| {
                name.namespace == entry_point.name && name.key.starts_with(prefix)
            })
            .map(|(name, &id)| (&name.key, id))
    }
}
