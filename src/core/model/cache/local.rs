//! Local caches: in the memory of each process at a location, in front of the edge cache that the
//! processes share.

use rustc_hash::FxHashMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::capacity::{BoundedCache, Capacity, Limit};
use super::eviction::{EvictionSpec, Object};
use crate::base::{Bytes, KeyId, NamespaceIx, Span, Time, defaults};

/// Local caches: each process at a location keeps the hottest keys in its memory, in front of the
/// edge cache. Hits take no time at the location, not even on its servers.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocalSpec {
    /// Time to live of an entry, "not found" included, from when it is stored. Writes and purges do
    /// not remove entries.
    pub ttl: Span,
    /// Number of processes at each location, 1 to 1,000; default 1. Each request reaches a random
    /// one.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub sub_caches: u16,
    /// Maximum number of entries in each process, 1 or more; a full cache evicts the least recently
    /// used one. Unlimited by default.
    pub entries: Option<u32>,
}

/// What a local cache holds for a key.
#[derive(Clone, Copy, Debug)]
pub struct LocalCacheEntry<V> {
    /// What the cache answers with.
    pub value: V,
    /// The first instant at which it no longer answers.
    pub expires: Time,
}

/// The local cache of one process. `V` is what it stores for a key.
#[derive(Debug)]
pub struct LocalCache<V> {
    entries: FxHashMap<KeyId, LocalCacheEntry<V>>,
    /// Selects the entry to evict; `None` if the number of entries is unlimited.
    lru: Option<BoundedCache>,
}

impl<V: Copy> LocalCache<V> {
    /// Creates an empty cache with the capacity that `rules` set.
    pub fn new(rules: &LocalSpec) -> LocalCache<V> {
        let lru = rules.entries.map(|entries| {
            BoundedCache::new(Capacity {
                limit: Limit::Entries(u64::from(entries)),
                eviction: EvictionSpec::Lru,
                admission: None,
            })
        });

        LocalCache {
            entries: FxHashMap::default(),
            lru,
        }
    }

    /// The entry of a key, if it has not expired. This does not count as a use.
    pub fn entry(&self, key: KeyId, now: Time) -> Option<LocalCacheEntry<V>> {
        let entry = *self.entries.get(&key)?;
        (now < entry.expires).then_some(entry)
    }

    /// Records that a request was answered with the entry of a key.
    pub fn record_use(&mut self, key: KeyId) {
        if let Some(lru) = &mut self.lru {
            lru.record_use(object_of(key));
        }
    }

    /// Stores a value in place of the previous one. Returns the key that this evicts, if any.
    pub fn store(&mut self, key: KeyId, value: V, expires: Time) -> Option<KeyId> {
        self.entries.insert(key, LocalCacheEntry { value, expires });
        let lru = self.lru.as_mut()?;

        // The size and the random bits are unused, because the limit counts entries and there is no
        // admission policy. For the same reason, at most one entry is evicted.
        let mut evicted = Vec::new();
        lru.remove(object_of(key));
        lru.store(object_of(key), Bytes::new(0), 0, &mut evicted);

        let evicted_key = evicted.first()?.key();
        self.entries.remove(&evicted_key);
        Some(evicted_key)
    }

    /// Removes all entries, as a restart of the process does.
    pub fn clear(&mut self) {
        self.entries.clear();
        if let Some(lru) = &mut self.lru {
            lru.clear();
        }
    }
}

/// The key as an object of the [`BoundedCache`]. A local cache holds only one namespace, so the
/// index of the namespace is arbitrary.
fn object_of(key: KeyId) -> Object {
    Object::new(NamespaceIx(0), key)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(nanos: u64) -> Time {
        Time::ZERO + Span::from_nanos(nanos)
    }

    /// The values of the keys 1 to 3.
    fn values(cache: &LocalCache<char>, now: Time) -> Vec<Option<char>> {
        (1..=3)
            .map(|key| cache.entry(KeyId(key), now).map(|entry| entry.value))
            .collect()
    }

    /// Two entries fit. Key 1 was used after key 2, so key 3 evicts key 2.
    #[test]
    fn a_full_cache_evicts_the_least_recently_used_entry() {
        let mut cache = LocalCache::new(&LocalSpec {
            ttl: Span::from_nanos(10),
            sub_caches: 1,
            entries: Some(2),
        });

        assert_eq!(cache.store(KeyId(1), 'a', at(10)), None);
        assert_eq!(cache.store(KeyId(2), 'b', at(11)), None);
        cache.record_use(KeyId(1));
        assert_eq!(cache.store(KeyId(3), 'c', at(12)), Some(KeyId(2)));

        assert_eq!(values(&cache, at(9)), [Some('a'), None, Some('c')]);
        assert_eq!(values(&cache, at(10)), [None, None, Some('c')]);
    }
}
