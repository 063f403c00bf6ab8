//! Keys of traces, numbered in order of first appearance.

use std::borrow::Cow;
use std::hash::Hasher;
use std::hint::black_box;

use rustc_hash::FxHasher;

use crate::base::{Bytes, KeyId};

/// All keys in the traces of one namespace, and their value sizes, if given. The names lie one
/// after another in the order of their numbers: keys that appear often usually appear early, so
/// their data shares cache lines.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TraceKeys {
    names: Vec<u8>,
    /// Where the name of each key ends.
    name_ends: Vec<u64>,
    sizes: Vec<Option<Bytes>>,
    /// A hash table with linear probing. Its length is a power of two, or 0 at first.
    slots: Vec<KeySlot>,
}

/// A key in the hash table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct KeySlot {
    /// The number of the key; [`NO_KEY`] in an empty slot.
    number: u32,
    /// The lower half of the hash of its name.
    hash: u32,
}

const NO_KEY: u32 = u32::MAX;
const EMPTY: KeySlot = KeySlot {
    number: NO_KEY,
    hash: 0,
};
const MIN_SLOTS: usize = 16;

impl TraceKeys {
    /// The number of a key whose name has this [`hash`]; a new key receives the next number.
    #[inline]
    pub(super) fn number(&mut self, name: &[u8], hash: u32, size: Option<Bytes>) -> KeyId {
        if self.count() * 4 >= self.slots.len() * 3 {
            self.rehash((self.slots.len() * 2).max(MIN_SLOTS));
        }
        let at = self.find_slot(name, hash);
        if self.slots[at].number == NO_KEY {
            self.slots[at] = KeySlot {
                number: self.count() as u32,
                hash,
            };
            self.names.extend_from_slice(name);
            self.name_ends.push(self.names.len() as u64);
            self.sizes.push(None);
        }
        let number = self.slots[at].number;
        if size.is_some() {
            let known_size = &mut self.sizes[number as usize];
            *known_size = known_size.or(size);
        }
        KeyId(number)
    }

    /// Loads the data of the keys with these hashes into the processor's cache, for all of them at
    /// once. Each step needs the data that the previous one has loaded.
    pub(super) fn prefetch(&self, hashes: impl Iterator<Item = u32> + Clone) {
        let mask = self.slots.len().saturating_sub(1);
        let number = |hash: u32| {
            self.slots
                .get(hash as usize & mask)
                .map_or(NO_KEY, |slot| slot.number)
        };
        let end = |hash| {
            self.name_ends
                .get(number(hash) as usize)
                .map_or(0, |&end| end as usize)
        };
        let last_byte = |hash| {
            self.names
                .get(end(hash).wrapping_sub(1))
                .map_or(0, |&byte| byte)
        };
        black_box(hashes.clone().fold(0, |all, hash| all ^ number(hash)));
        black_box(hashes.clone().fold(0, |all, hash| all ^ end(hash)));
        black_box(hashes.fold(0, |all, hash| all ^ last_byte(hash)));
    }

    /// The number of a known key.
    #[inline]
    pub fn find(&self, name: &[u8]) -> Option<KeyId> {
        let number = self.slots.get(self.find_slot(name, hash(name)))?.number;
        (number != NO_KEY).then_some(KeyId(number))
    }

    /// The name of a key, if a trace contains it. Bytes that are not UTF-8 are replaced.
    pub fn name_of(&self, KeyId(number): KeyId) -> Option<Cow<'_, str>> {
        ((number as usize) < self.count()).then(|| String::from_utf8_lossy(self.name(number)))
    }

    /// The slot of a key, or the empty slot where it would be inserted; 0 without slots.
    fn find_slot(&self, name: &[u8], hash: u32) -> usize {
        let mask = self.slots.len().saturating_sub(1);
        let mut at = hash as usize & mask;
        while let Some(slot) = self.slots.get(at)
            && slot.number != NO_KEY
            && (slot.hash != hash || self.name(slot.number) != name)
        {
            at = (at + 1) & mask;
        }
        at
    }

    fn name(&self, number: u32) -> &[u8] {
        let at = number as usize;
        let from = if at == 0 { 0 } else { self.name_ends[at - 1] };
        &self.names[from as usize..self.name_ends[at] as usize]
    }

    fn rehash(&mut self, len: usize) {
        let slots = std::mem::replace(&mut self.slots, vec![EMPTY; len]);
        for slot in slots.into_iter().filter(|slot| slot.number != NO_KEY) {
            let mut at = slot.hash as usize & (len - 1);
            while self.slots[at].number != NO_KEY {
                at = (at + 1) & (len - 1);
            }
            self.slots[at] = slot;
        }
    }

    /// The number of keys.
    pub fn count(&self) -> usize {
        self.sizes.len()
    }

    /// The value size of each key, from the first row that contains one.
    pub fn sizes(&self) -> &[Option<Bytes>] {
        &self.sizes
    }
}

/// The hash of a key's name.
pub(super) fn hash(name: &[u8]) -> u32 {
    let mut hasher = FxHasher::default();
    hasher.write(name);
    hasher.finish() as u32
}
