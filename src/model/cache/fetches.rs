//! Tracks a cache's in-flight fetches so that concurrent misses can be coalesced.

use rustc_hash::FxHashMap;

use edgelag_base::KeyId;

/// A map from each key to its in-flight fetches.
#[derive(Debug)]
pub(super) enum Fetches<F> {
    ManyKeys(FxHashMap<KeyId, KeyFetches<F>>),
    /// A single slot that avoids hashing. Used when
    /// [`CacheSetup::one_key_at_a_time`](super::CacheSetup::one_key_at_a_time) is set.
    OneKey(Option<(KeyId, KeyFetches<F>)>),
}

/// The in-flight fetches for one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyFetches<F> {
    pub(super) count: u32,
    /// The fetch that later misses can wait on instead of starting their own.
    pub(super) joinable: Option<F>,
}

impl<F> Fetches<F> {
    /// Iterates over the keys with in-flight fetches, in arbitrary order.
    pub(super) fn keys(&self) -> impl Iterator<Item = KeyId> {
        // Chain two optional iterators so that both variants return the same concrete type.
        let (many_keys, one_key) = match self {
            Fetches::ManyKeys(by_key) => (Some(by_key.keys()), None),
            Fetches::OneKey(Some((key, _))) => (None, Some(key)),
            Fetches::OneKey(None) => (None, None),
        };
        many_keys.into_iter().flatten().chain(one_key).copied()
    }

    pub(super) fn get(&self, key: KeyId) -> Option<&KeyFetches<F>> {
        match self {
            Fetches::ManyKeys(by_key) => by_key.get(&key),
            Fetches::OneKey(Some((only_key, fetches))) if *only_key == key => Some(fetches),
            Fetches::OneKey(_) => None,
        }
    }

    pub(super) fn get_mut(&mut self, key: KeyId) -> Option<&mut KeyFetches<F>> {
        match self {
            Fetches::ManyKeys(by_key) => by_key.get_mut(&key),
            Fetches::OneKey(Some((only_key, fetches))) if *only_key == key => Some(fetches),
            Fetches::OneKey(_) => None,
        }
    }

    pub(super) fn get_or_insert(&mut self, key: KeyId) -> &mut KeyFetches<F> {
        let empty = KeyFetches {
            count: 0,
            joinable: None,
        };
        match self {
            Fetches::ManyKeys(by_key) => by_key.entry(key).or_insert(empty),
            Fetches::OneKey(slot) => {
                let (_, fetches) = slot.get_or_insert((key, empty));
                fetches
            }
        }
    }

    pub(super) fn remove(&mut self, key: KeyId) {
        match self {
            Fetches::ManyKeys(by_key) => {
                by_key.remove(&key);
            }
            Fetches::OneKey(slot) => *slot = None,
        }
    }
}
