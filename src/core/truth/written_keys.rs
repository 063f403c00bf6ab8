//! A map for data that only written keys have.

use std::num::NonZeroU32;

use crate::base::KeyId;

/// A value for each key that has been written.
///
/// A namespace may have millions of keys of which few are written. A key that was never written
/// takes only four bytes here, and a lookup needs no hashing.
pub(super) struct WrittenKeys<T> {
    /// For each key, the position of its value, counted from 1.
    positions: Vec<Option<NonZeroU32>>,
    values: Vec<T>,
}

impl<T> WrittenKeys<T> {
    /// An empty map for the keys numbered from 0 to `key_count` − 1.
    pub(super) fn new(key_count: usize) -> WrittenKeys<T> {
        WrittenKeys {
            positions: vec![None; key_count],
            values: Vec::new(),
        }
    }

    /// The number of all keys, written or not.
    pub(super) fn key_count(&self) -> usize {
        self.positions.len()
    }

    #[inline]
    pub(super) fn get(&self, key: KeyId) -> Option<&T> {
        let index = self.index_of(key)?;
        Some(&self.values[index])
    }

    #[inline]
    pub(super) fn get_mut(&mut self, key: KeyId) -> Option<&mut T> {
        let index = self.index_of(key)?;
        Some(&mut self.values[index])
    }

    pub(super) fn get_or_insert_with(&mut self, key: KeyId, create: impl FnOnce() -> T) -> &mut T {
        if let Some(index) = self.index_of(key) {
            return &mut self.values[index];
        }

        let index = self.values.len();
        self.values.push(create());
        self.positions[key] = NonZeroU32::new(index as u32 + 1);
        &mut self.values[index]
    }

    /// The written keys in ascending order, with their values.
    pub(super) fn iter(&self) -> impl Iterator<Item = (KeyId, &T)> {
        (0..self.key_count())
            .map(KeyId::from_position)
            .filter_map(|key| Some((key, self.get(key)?)))
    }

    #[inline]
    fn index_of(&self, key: KeyId) -> Option<usize> {
        let position = self.positions[key]?;
        Some(position.get() as usize - 1)
    }
}
