//! Sparse per-key storage.
//!
//! A namespace can have 100 million keys while a trial touches only a few of them. These containers
//! use memory proportional to the number of keys inserted.

use std::num::NonZeroU32;

use rustc_hash::FxHashMap;

use super::KeyId;

/// Limits the dense array in [`KeyRows`] to roughly this many slots per inserted key.
const SLOTS_PER_KEY: usize = 64;

/// Caps the dense array at 4 MB. Keys are usually numbered by popularity, so the array still serves
/// most lookups.
const MAX_SLOTS: usize = 1 << 20;

/// Assigns consecutive table rows (0, 1, 2, …) to keys in insertion order.
///
/// Low key IDs index directly into an array. The rest fall back to a hash map.
#[derive(Clone, Debug, Default)]
pub struct KeyRows {
    /// Row numbers (stored as `row + 1`) for low key IDs, indexed by ID.
    dense: Vec<Option<NonZeroU32>>,
    /// Row numbers (stored as `row + 1`) for key IDs past the end of `dense`.
    sparse: FxHashMap<KeyId, NonZeroU32>,
    count: usize,
    /// One past the highest key ID inserted.
    end: usize,
}

impl KeyRows {
    /// Returns the row assigned to `key`, if any.
    #[inline]
    pub fn get(&self, key: KeyId) -> Option<usize> {
        let row = match self.dense.get(key.index()) {
            Some(&row) => row,
            None => self.sparse.get(&key).copied(),
        };
        Some(row?.get() as usize - 1)
    }

    /// Assigns the next row to `key` and returns that row. `key` must not already have one.
    pub fn insert(&mut self, key: KeyId) -> usize {
        debug_assert!(self.get(key).is_none());
        let row = NonZeroU32::MIN.saturating_add(self.count as u32);
        self.count += 1;
        self.end = self.end.max(key.index() + 1);
        self.grow_dense();

        match self.dense.get_mut(key.index()) {
            Some(slot) => *slot = Some(row),
            None => _ = self.sparse.insert(key, row),
        }
        self.count - 1
    }

    /// Iterates over `(key, row)` pairs in ascending key order.
    pub fn iter_sorted(&self) -> impl Iterator<Item = (KeyId, usize)> {
        let mut sparse: Vec<_> = self.sparse.iter().map(|(&key, &row)| (key, row)).collect();
        sparse.sort_unstable();

        let dense = (0..).map(KeyId).zip(&self.dense);
        dense
            .filter_map(|(key, &row)| Some((key, row?)))
            .chain(sparse)
            .map(|(key, row)| (key, row.get() as usize - 1))
    }

    /// Grows `dense` toward the highest key, as far as the slot budget allows, and migrates the
    /// newly covered keys out of `sparse`.
    fn grow_dense(&mut self) {
        let slot_budget = self.count.saturating_mul(SLOTS_PER_KEY).min(MAX_SLOTS);
        let length = slot_budget.min(self.end).next_power_of_two();
        if length <= self.dense.len() {
            return;
        }

        self.dense.resize(length, None);
        for (key, row) in self.sparse.extract_if(|key, _| key.index() < length) {
            self.dense[key] = Some(row);
        }
    }
}

/// A sparse map from key IDs to values.
#[derive(Clone, Debug)]
pub struct KeyMap<T> {
    rows: KeyRows,
    values: Vec<T>,
}

impl<T> Default for KeyMap<T> {
    fn default() -> KeyMap<T> {
        KeyMap {
            rows: KeyRows::default(),
            values: Vec::new(),
        }
    }
}

impl<T> KeyMap<T> {
    /// Returns the value for `key`, if any.
    #[inline]
    pub fn get(&self, key: KeyId) -> Option<&T> {
        Some(&self.values[self.rows.get(key)?])
    }

    /// Returns a mutable reference to the value for `key`, if any.
    #[inline]
    pub fn get_mut(&mut self, key: KeyId) -> Option<&mut T> {
        Some(&mut self.values[self.rows.get(key)?])
    }

    /// Returns the value for `key`, inserting the result of `create` if it's missing.
    pub fn get_or_insert_with(&mut self, key: KeyId, create: impl FnOnce() -> T) -> &mut T {
        let row = self.rows.get(key).unwrap_or_else(|| {
            self.values.push(create());
            self.rows.insert(key)
        });
        &mut self.values[row]
    }

    /// Iterates over the entries in ascending key order.
    pub fn iter_sorted(&self) -> impl Iterator<Item = (KeyId, &T)> {
        let rows = self.rows.iter_sorted();
        rows.map(|(key, row)| (key, &self.values[row]))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand::RngExt;

    use super::*;
    use crate::RngStream;

    /// Checks `KeyMap` against a `BTreeMap`. The keys span many orders of magnitude to exercise
    /// migration from the hash map to the array.
    #[test]
    fn matches_btree_map() {
        let mut map = KeyMap::default();
        let mut expected = BTreeMap::new();
        let mut rng = RngStream::for_trial(5, 0).rng();

        for step in 0..40_000 {
            let end = 1 << rng.random_range(1..28);
            let key = KeyId(rng.random_range(0..end));
            assert_eq!(map.get(key), expected.get(&key));

            map.get_or_insert_with(key, || step);
            expected.entry(key).or_insert(step);
            assert!(map.rows.dense.len() <= 2 * SLOTS_PER_KEY * expected.len());
        }

        let in_order = expected.iter().map(|(&key, value)| (key, value));
        assert!(map.iter_sorted().eq(in_order));
    }
}
