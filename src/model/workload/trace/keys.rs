//! Interns trace keys, assigning IDs in order of first appearance.
//!
//! With millions of keys, most hash table lookups miss the CPU cache. [`RowBlock`] hides that
//! latency by batching lookups so that their memory loads overlap.

use std::borrow::Cow;
use std::hash::Hasher;
use std::hint::black_box;

use rustc_hash::FxHasher;

use edgelag_base::{Bytes, KeyId};

use super::rows::TraceRow;

/// The table size allocated on the first insert.
const MIN_SLOTS: usize = 16;

/// The number of lookups per batch.
const BLOCK_ROWS: usize = 64;

/// A key interner shared by a namespace's traces. It also stores any recorded value sizes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TraceKeys {
    /// Key names, concatenated in ID order. Hot keys tend to appear early, so they share cache
    /// lines.
    names: Vec<u8>,
    /// Each key's end offset in `names`.
    name_ends: Vec<usize>,
    sizes: Vec<Option<Bytes>>,
    /// A linear-probing hash table. The length is zero initially and a power of two afterward.
    slots: Vec<KeySlot>,
}

/// A hash table entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct KeySlot {
    key: KeyId,
    /// The cached name hash, which avoids most string comparisons and all rehashing on resize.
    hash: u32,
}

impl KeySlot {
    /// The empty-slot sentinel, which uses an ID that is never assigned. `Option<KeySlot>` would
    /// grow each slot from 8 bytes to 12.
    const EMPTY: KeySlot = KeySlot {
        key: KeyId(u32::MAX),
        hash: 0,
    };

    fn is_empty(self) -> bool {
        self.key == KeySlot::EMPTY.key
    }
}

impl TraceKeys {
    /// Returns the number of distinct keys. IDs span `0..count`.
    pub fn count(&self) -> usize {
        self.sizes.len()
    }

    /// Returns the first recorded value size for each key, indexed by ID.
    pub fn sizes(&self) -> &[Option<Bytes>] {
        &self.sizes
    }

    /// Looks up a key's ID by name.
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

    /// Returns the key's name, lossily decoded as UTF-8, or `None` if the ID is unknown.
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

    /// Returns the ID for `name`, assigning the next one if the name is new. `hash` must be
    /// `hash_name(name)`.
    #[inline]
    fn intern(&mut self, name: &[u8], hash: u32) -> KeyId {
        // Cap the load factor at 3/4.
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

    /// Probes for `name` and returns the index of its slot, or of the first empty slot. The table
    /// must already be allocated.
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

    /// Doubles the table's capacity.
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

    /// Warms the CPU cache before looking up `rows`.
    ///
    /// Each lookup is a chain of three dependent loads: slot, name offset, and name. Rows don't
    /// depend on each other, so making one pass per load lets their cache misses overlap.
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

    /// Returns the first slot in the probe sequence for `hash`.
    fn home_slot(&self, hash: u32) -> KeySlot {
        let mask = self.slots.len().saturating_sub(1);
        let slot = self.slots.get(hash as usize & mask);
        slot.copied().unwrap_or(KeySlot::EMPTY)
    }

    /// Returns the end offset of the name in `hash`'s home slot, or 0 if that slot is empty.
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

/// A batch of consecutive rows whose keys are interned together.
#[derive(Debug, Default)]
pub struct RowBlock {
    rows: Vec<PendingRow>,
    /// The rows' key names, concatenated.
    names: Vec<u8>,
}

/// A row waiting for its key ID.
#[derive(Debug)]
struct PendingRow {
    /// The row with its `key` cleared. The original key borrows from a line buffer that gets
    /// reused, so it is copied to [`RowBlock::names`].
    row: TraceRow<'static>,
    /// The key's end offset in [`RowBlock::names`].
    name_end: usize,
    name_hash: u32,
}

impl RowBlock {
    /// Appends a row and returns true if the block is full. The caller should then drain it with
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

    /// Drains the block in order, interning each row's key in `keys` and passing the row and its
    /// key ID to `visit`. Visited rows have an empty `key` field.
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
                // The first recorded size wins.
                keys.sizes[key].get_or_insert(size);
            }
            visit(&pending.row, key);
        }

        self.rows.clear();
        self.names.clear();
    }
}
