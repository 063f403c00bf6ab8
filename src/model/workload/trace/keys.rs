//! Keys of traces, numbered in order of first appearance.
//!
//! A trace can name millions of keys, so most lookups miss the processor's cache. [`RowBlock`]
//! therefore looks up the keys of many rows together, and their loads from memory overlap.

use std::borrow::Cow;
use std::hash::Hasher;
use std::hint::black_box;

use rustc_hash::FxHasher;

use edgelag_base::{Bytes, KeyId};

use super::rows::TraceRow;

/// The size of the hash table after its first insertion.
const MIN_SLOTS: usize = 16;

/// Number of rows in a full block.
const BLOCK_ROWS: usize = 64;

/// All keys in the traces of one namespace, and their value sizes, if given.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TraceKeys {
    /// The names, one after another in the order of their numbers. Keys that appear often usually
    /// appear early, so their data shares cache lines.
    names: Vec<u8>,
    /// Where the name of each key ends in `names`.
    name_ends: Vec<usize>,
    sizes: Vec<Option<Bytes>>,
    /// A hash table with linear probing. Its length is a power of two, or 0 at first.
    slots: Vec<KeySlot>,
}

/// A key in the hash table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct KeySlot {
    key: KeyId,
    /// The hash of the key's name. A lookup compares names only if their hashes match, and the
    /// table can grow without hashing the names again.
    hash: u32,
}

impl KeySlot {
    /// Marks an empty slot by a number that no key has. An `Option<KeySlot>` would take 12 bytes
    /// instead of 8.
    const EMPTY: KeySlot = KeySlot {
        key: KeyId(u32::MAX),
        hash: 0,
    };

    fn is_empty(self) -> bool {
        self.key == KeySlot::EMPTY.key
    }
}

impl TraceKeys {
    /// The number of distinct keys. They are numbered from 0.
    pub fn count(&self) -> usize {
        self.sizes.len()
    }

    /// The value size of each key, from the first row that contains one.
    pub fn sizes(&self) -> &[Option<Bytes>] {
        &self.sizes
    }

    /// The key with this name, if a trace contains it.
    #[inline]
    pub fn find(&self, name: &[u8]) -> Option<KeyId> {
        if self.slots.is_empty() {
            return None;
        }

        let slot = self.slots[self.find_slot(name, hash_name(name))];
        if slot.is_empty() {
            None
        } else {
            Some(slot.key)
        }
    }

    /// The name of a key, if a trace contains it. Bytes that are not UTF-8 are replaced.
    pub fn name_lossy(&self, key: KeyId) -> Option<Cow<'_, str>> {
        if key.index() >= self.count() {
            return None;
        }
        Some(String::from_utf8_lossy(self.name(key)))
    }

    fn name(&self, key: KeyId) -> &[u8] {
        let start = match key.index() {
            0 => 0,
            index => self.name_ends[index - 1],
        };
        &self.names[start..self.name_ends[key]]
    }

    /// The key with this name and hash. A new name receives the next number.
    #[inline]
    fn intern(&mut self, name: &[u8], hash: u32) -> KeyId {
        // The load factor is at most 3/4.
        if self.count() * 4 >= self.slots.len() * 3 {
            self.grow();
        }

        let index = self.find_slot(name, hash);
        if self.slots[index].is_empty() {
            let key = KeyId(self.count() as u32);
            self.slots[index] = KeySlot { key, hash };
            self.names.extend_from_slice(name);
            self.name_ends.push(self.names.len());
            self.sizes.push(None);
        }
        self.slots[index].key
    }

    /// The slot of a key, or the empty slot where it would be inserted. The table must have slots.
    fn find_slot(&self, name: &[u8], hash: u32) -> usize {
        let mask = self.slots.len() - 1;
        let mut index = hash as usize & mask;
        loop {
            let slot = self.slots[index];
            if slot.is_empty() || (slot.hash == hash && self.name(slot.key) == name) {
                return index;
            }
            index = (index + 1) & mask;
        }
    }

    /// Doubles the size of the hash table.
    fn grow(&mut self) {
        let slot_count = (self.slots.len() * 2).max(MIN_SLOTS);
        let old_slots = std::mem::replace(&mut self.slots, vec![KeySlot::EMPTY; slot_count]);

        let mask = slot_count - 1;
        for slot in old_slots.into_iter().filter(|slot| !slot.is_empty()) {
            let mut index = slot.hash as usize & mask;
            while !self.slots[index].is_empty() {
                index = (index + 1) & mask;
            }
            self.slots[index] = slot;
        }
    }

    /// Loads the memory that the lookups of these rows will read into the processor's cache.
    ///
    /// A lookup reads a slot, then the end of a name, then the name; each address depends on the
    /// previous load. The loads of different rows are independent, so each step has its own pass.
    fn prefetch(&self, rows: &[PendingRow]) {
        for row in rows {
            black_box(self.home_slot(row.name_hash));
        }
        for row in rows {
            black_box(self.home_slot_name_end(row.name_hash));
        }
        for row in rows {
            let end = self.home_slot_name_end(row.name_hash);
            let last_byte = self.names.get(end.wrapping_sub(1));
            black_box(last_byte.copied());
        }
    }

    /// The slot at which the search for a hash begins.
    fn home_slot(&self, hash: u32) -> KeySlot {
        let mask = self.slots.len().saturating_sub(1);
        let slot = self.slots.get(hash as usize & mask);
        slot.copied().unwrap_or(KeySlot::EMPTY)
    }

    /// Where the name in that slot ends; 0 if the slot is empty.
    fn home_slot_name_end(&self, hash: u32) -> usize {
        let key = self.home_slot(hash).key;
        self.name_ends.get(key.index()).copied().unwrap_or(0)
    }
}

fn hash_name(name: &[u8]) -> u32 {
    let mut hasher = FxHasher::default();
    hasher.write(name);
    hasher.finish() as u32
}

/// Consecutive rows of a trace whose keys are numbered together.
#[derive(Debug, Default)]
pub struct RowBlock {
    rows: Vec<PendingRow>,
    /// The names of their keys, one after another.
    names: Vec<u8>,
}

/// A row whose key has no number yet.
#[derive(Debug)]
struct PendingRow {
    /// The row, with an empty `key`. The name was borrowed from the line buffer, which the next
    /// line overwrites, so it is copied to [`RowBlock::names`].
    row: TraceRow<'static>,
    /// Where the name of its key ends in [`RowBlock::names`].
    name_end: usize,
    /// The hash of that name.
    name_hash: u32,
}

impl RowBlock {
    /// Adds a row. Returns `true` if the block is now full and should be emptied with
    /// [`RowBlock::assign_key_ids`].
    pub fn push(&mut self, row: &TraceRow) -> bool {
        self.names.extend_from_slice(row.key);
        self.rows.push(PendingRow {
            row: TraceRow { key: &[], ..*row },
            name_end: self.names.len(),
            name_hash: hash_name(row.key),
        });
        self.rows.len() >= BLOCK_ROWS
    }

    /// Looks up the key of each row in `keys`, adding new keys, and empties the block. Calls
    /// `visit` with each row and its key, in order. The `key` field of these rows is empty.
    pub fn assign_key_ids(
        &mut self,
        keys: &mut TraceKeys,
        mut visit: impl FnMut(&TraceRow, KeyId),
    ) {
        keys.prefetch(&self.rows);

        let mut name_start = 0;
        for pending in &self.rows {
            let name = &self.names[name_start..pending.name_end];
            name_start = pending.name_end;

            let key = keys.intern(name, pending.name_hash);
            if let Some(size) = pending.row.size {
                // The first size of a key counts.
                keys.sizes[key].get_or_insert(size);
            }
            visit(&pending.row, key);
        }

        self.rows.clear();
        self.names.clear();
    }
}
