//! Stores a namespace's key names and values, since the simulator only tracks key IDs and versions.
//!
//! A stale read can return an overwritten value, so old versions are garbage collected only once no
//! replica, cache, or in-flight message can still hold them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use edgelag_base::{Duration, KeyId, Time, Version};
use edgelag_model::case::Namespace;

use super::error::StoreError;
use super::resources::{Quota, Reservation};
use crate::scenario::EntryPoint;

/// Assumed upper bound on message delay. A message that hasn't arrived by then is presumed lost.
const MAX_MESSAGE_DELAY: Duration = Duration::from_secs(60);

/// The payload of a put.
#[derive(Clone, Debug)]
pub(crate) struct NewValue {
    pub(crate) bytes: Bytes,
    /// Opaque metadata, returned verbatim by get and list operations.
    pub(crate) metadata: Option<String>,
    /// Time to live, in simulated time.
    pub(crate) ttl: Option<Duration>,
    /// The expiration timestamp on the client's clock. Key listings return it verbatim.
    pub(crate) expiration: Option<u64>,
}

/// A stored value and its metadata.
#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) bytes: Bytes,
    pub(crate) metadata: Option<String>,
    /// The expiration timestamp shown in key listings. Reads ignore it, because the simulator
    /// handles expiry.
    pub(super) expiration: Option<u64>,
    _reservation: Reservation,
}

impl Content {
    /// Creates a stored value, charging its size to `quota` until it is dropped. Fails if the value
    /// doesn't fit.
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

/// A key name, qualified by the namespace name that the client used.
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

/// A namespace's storage usage.
#[derive(Clone, Copy, Debug)]
pub(super) struct Usage {
    pub(super) keys: usize,
    /// Total value size.
    pub(super) bytes: usize,
}

/// One namespace's key ID table and multiversion value store.
#[derive(Debug, Default)]
pub(super) struct Values {
    ids: BTreeMap<KeyName, KeyId>,
    /// Per-key state, indexed by `KeyId`.
    keys: Vec<KeyState>,
    max_keys: usize,
    /// IDs that are ready for reuse.
    free: Vec<KeyId>,
    /// Released IDs, quarantined until the next GC pass because caches may still hold negative
    /// ("not found") entries for them.
    retired: Vec<KeyId>,
    bytes: usize,
    /// The longest a value can stay in flight or cached, not counting per-read TTL overrides.
    grace_period: Duration,
    last_gc: Time,
}

#[derive(Debug, Default)]
struct KeyState {
    /// `(version number, value)` pairs.
    versions: Vec<(u32, Arc<Content>)>,
    /// The GC low-water mark: the oldest version whose value a replica held, or could still
    /// receive, as of `checked_at`.
    oldest_reachable: u32,
    checked_at: Time,
    last_use: Time,
    /// The longest cache TTL that any read has requested.
    max_cache_ttl: Duration,
}

impl KeyState {
    /// Drops values below the low-water mark and returns the number of bytes freed.
    fn drop_old_values(&mut self) -> usize {
        let dropped = self
            .versions
            .extract_if(.., |(version, _)| *version < self.oldest_reachable);
        dropped.map(|(_, content)| content.bytes.len()).sum()
    }
}

/// Returns the oldest version number whose value some replica holds or could still receive, given
/// each replica's current version.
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

    /// Returns the key's ID, allocating one if needed, and records an access at `now`. Call
    /// [`Values::check_room`] first.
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

    /// Allocates a fresh ID, falling back to the free list once all `max_keys` IDs have been
    /// issued.
    fn allocate_id(&mut self) -> KeyId {
        if self.keys.len() == self.max_keys {
            return self.free.pop().expect("there is room");
        }
        self.keys.push(KeyState::default());
        KeyId(self.keys.len() as u32 - 1)
    }

    /// Looks up a key's ID without allocating one.
    pub(super) fn find(&self, name: &KeyName) -> Option<KeyId> {
        self.ids.get(name).copied()
    }

    /// Returns an upper bound on usage. Counts every key with an ID and every value that's still
    /// readable.
    pub(super) fn retained_usage(&self) -> Usage {
        Usage {
            keys: self.ids.len(),
            bytes: self.bytes,
        }
    }

    /// Checks that enough IDs are available for the new keys in `names`.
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

    /// Stores `content` as the value of `key` at `version`.
    pub(super) fn store(&mut self, key: KeyId, version: Version, content: Arc<Content>) {
        self.bytes += content.bytes.len();
        self.keys[key].versions.push((version.number(), content));
    }

    /// Returns the value of `key` at `version`, or `None` if that version is a tombstone, was never
    /// written, or has expired.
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

    /// Drops values that were already unreachable on the previous pass, then retires idle keys with
    /// no values left and returns their IDs.
    ///
    /// A pass runs at most once per grace period, so every cache turns over in between.
    /// `replica_versions` must return a key's current version at each replica.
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
            // A per-read TTL can keep a value cached beyond the grace period. To be conservative,
            // wait an extra two TTLs.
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

    /// Iterates in name order over the keys that start with `prefix` and sort after `after`.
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
