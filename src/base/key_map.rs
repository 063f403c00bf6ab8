//! State that only some keys have. A namespace may have a hundred million keys, of which a trial
//! touches few, so the memory follows the keys that are present.

use std::num::NonZeroU32;

use rustc_hash::FxHashMap;

use super::KeyId;

/// The array of a [`KeyRows`] has about this many slots for each key that is present, at most.
const SLOTS_PER_KEY: usize = 64;

/// The longest such array; 4 MB. Keys are usually numbered by popularity, so it serves most reads.
const MAX_SLOTS: usize = 1 << 20;

/// Gives keys the rows 0, 1, 2, … of a table, in the order in which they are added.
///
/// The first keys are looked up in an array, and only the others need hashing.
#[derive(Clone, Debug, Default)]
pub struct KeyRows {
    /// For each of the first keys, its row, counted from 1.
    dense: Vec<Option<NonZeroU32>>,
    /// The same for the later keys that have a row.
    sparse: FxHashMap<KeyId, NonZeroU32>,
    count: usize,
    /// One more than the greatest key.
    end: usize,
}

impl KeyRows {
    /// The row of a key, if it has one.
    #[inline]
    pub fn get(&self, key: KeyId) -> Option<usize> {
        let row = match self.dense.get(key.index()) {
            Some(&row) => row,
            None => self.sparse.get(&key).copied(),
        };
        Some(row?.get() as usize - 1)
    }

    /// Gives the next row to a key that has none, and returns it.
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

    /// The keys in ascending order, with their rows.
    pub fn iter_sorted(&self) -> impl Iterator<Item = (KeyId, usize)> {
        let mut sparse: Vec<_> = self.sparse.iter().map(|(&key, &row)| (key, row)).collect();
        sparse.sort_unstable();

        let dense = (0..).map(KeyId).zip(&self.dense);
        dense
            .filter_map(|(key, &row)| Some((key, row?)))
            .chain(sparse)
            .map(|(key, row)| (key, row.get() as usize - 1))
    }

    /// Makes the array as long as is useful, and as the number of keys justifies.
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

/// A value for each of some keys.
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
    /// The value of a key, if it has one.
    #[inline]
    pub fn get(&self, key: KeyId) -> Option<&T> {
        Some(&self.values[self.rows.get(key)?])
    }

    /// As [`KeyMap::get`], to change the value.
    #[inline]
    pub fn get_mut(&mut self, key: KeyId) -> Option<&mut T> {
        Some(&mut self.values[self.rows.get(key)?])
    }

    /// The value of a key, which `create` makes if there is none.
    pub fn get_or_insert_with(&mut self, key: KeyId, create: impl FnOnce() -> T) -> &mut T {
        let row = self.rows.get(key).unwrap_or_else(|| {
            self.values.push(create());
            self.rows.insert(key)
        });
        &mut self.values[row]
    }

    /// The keys in ascending order, with their values.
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

    /// Compared with a tree, while keys of all magnitudes move from the hash table to the array.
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
