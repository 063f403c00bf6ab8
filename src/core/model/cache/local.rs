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

/// The local cache of one process. `V` is what it stores for a key.
#[derive(Debug)]
pub struct LocalCache<V> {
    entries: FxHashMap<KeyId, LocalEntry<V>>,
    /// Selects the entry to evict; `None` if the number of entries is unlimited.
    bounded: Option<BoundedCache>,
}

/// What a local cache holds for a key.
#[derive(Clone, Copy, Debug)]
pub struct LocalEntry<V> {
    /// What the cache answers with.
    pub value: V,
    /// The first instant at which it no longer answers.
    pub expires: Time,
}

/// The only namespace of a local cache.
const NAMESPACE: NamespaceIx = NamespaceIx(0);

impl<V: Copy> LocalCache<V> {
    /// Creates an empty cache.
    pub fn new(rules: &LocalSpec) -> LocalCache<V> {
        let bounded = |entries| {
            let limit = Limit::Entries(u64::from(entries));
            let capacity = Capacity {
                limit,
                eviction: EvictionSpec::Lru,
                admission: None,
            };
            BoundedCache::new(capacity)
        };
        LocalCache {
            entries: FxHashMap::default(),
            bounded: rules.entries.map(bounded),
        }
    }

    /// The value of a key and its expiry, if it has not expired.
    pub fn entry(&self, key: KeyId, now: Time) -> Option<LocalEntry<V>> {
        self.entries
            .get(&key)
            .copied()
            .filter(|entry| now < entry.expires)
    }

    /// Records that a request was answered with the entry of a key.
    pub fn record_use(&mut self, key: KeyId) {
        if let Some(bounded) = &mut self.bounded {
            bounded.record_use(Object::new(NAMESPACE, key));
        }
    }

    /// Stores a value in place of the previous one. Returns the key that this evicts, if any.
    pub fn store(&mut self, key: KeyId, value: V, expires: Time) -> Option<KeyId> {
        self.entries.insert(key, LocalEntry { value, expires });
        let bounded = self.bounded.as_mut()?;
        let (object, mut evicted) = (Object::new(NAMESPACE, key), Vec::new());
        bounded.remove(object);
        bounded.store(object, Bytes::new(0), 0, &mut evicted);
        let evicted = evicted.first()?.key();
        self.entries.remove(&evicted);
        Some(evicted)
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        self.entries.clear();
        if let Some(bounded) = &mut self.bounded {
            bounded.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two entries fit. Key 1 was used after key 2, so key 3 evicts key 2.
    #[test]
    fn a_full_cache_evicts_the_least_recently_used_entry() {
        let at = |nanos| Time::ZERO + Span::from_nanos(nanos);
        let rules = LocalSpec {
            ttl: Span::from_nanos(10),
            sub_caches: 1,
            entries: Some(2),
        };
        let mut cache = LocalCache::new(&rules);
        assert_eq!(cache.store(KeyId(1), 'a', at(10)), None);
        assert_eq!(cache.store(KeyId(2), 'b', at(11)), None);
        cache.record_use(KeyId(1));
        assert_eq!(cache.store(KeyId(3), 'c', at(12)), Some(KeyId(2)));
        let held =
            |now| [1, 2, 3].map(|key| cache.entry(KeyId(key), at(now)).map(|entry| entry.value));
        assert_eq!(held(9), [Some('a'), None, Some('c')]);
        assert_eq!(held(10), [None, None, Some('c')]);
    }
}
