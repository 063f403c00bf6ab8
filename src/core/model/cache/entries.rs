//! A compact hash table for the entries of one cache, with open addressing and linear probing
//! (Knuth, TAOCP 3, section 6.4, algorithm L). A slot takes half a cache line, so that most lookups
//! access one line.

use super::snapshot::{CacheEntry, Snapshot};
use crate::base::{KeyId, Time, Version};

/// Cache entries by key.
#[derive(Debug, Default)]
pub(super) struct Entries {
    /// The length is a power of two; 0 at first; 1 if only the entry of one key is kept.
    lines: Vec<Line>,
    used: usize,
}

/// A cache line of slots. The search for a key begins with the first slot of a line.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct Line([EntrySlot; SLOTS]);

const SLOTS: usize = 2;
const _: () = assert!(size_of::<Line>() == 64);

#[derive(Clone, Copy, Debug)]
struct EntrySlot {
    key: u32,
    version: Version,
    read_at: Time,
    /// The ordinal of the instant, doubled, plus one if the upper cache served the entry past its
    /// TTL.
    relayed_at: u64,
    expires: Time,
}

/// Marks an empty slot; no key has this number.
const NO_KEY: u32 = u32::MAX;
const EMPTY: EntrySlot = EntrySlot {
    key: NO_KEY,
    version: Version::new(0, true),
    read_at: Time::MIN,
    relayed_at: REMOVED,
    expires: Time::MIN,
};
/// Marks a key whose entry was removed.
const REMOVED: u64 = u64::MAX;
const MIN_LINES: usize = 8;

impl Entries {
    #[inline(always)]
    pub(super) fn get(&self, key: KeyId) -> Option<CacheEntry> {
        if self.lines.is_empty() {
            return None;
        }
        let slot = self.slot(self.find(key));
        (slot.key == key.0 && slot.relayed_at != REMOVED).then(|| slot.entry())
    }

    #[inline]
    pub(super) fn insert(&mut self, key: KeyId, entry: CacheEntry) {
        // The load factor is at most 5/8, so the search for a missing key reads about one
        // additional line.
        if self.used * 8 >= self.lines.len() * SLOTS * 5 && self.lines.len() != 1 {
            self.grow();
        }
        let at = self.find(key);
        self.used += usize::from(self.slot(at).key == NO_KEY);
        *self.slot_mut(at) = EntrySlot::new(key, entry);
    }

    /// Removes an entry. Its slot remains reserved for the key.
    pub(super) fn remove(&mut self, key: KeyId) {
        if !self.lines.is_empty() {
            let slot = self.slot_mut(self.find(key));
            if slot.key == key.0 {
                *slot = EntrySlot {
                    key: key.0,
                    ..EMPTY
                };
            }
        }
    }

    /// Removes an entry together with its slot; later entries of the probe sequence move up (Knuth,
    /// TAOCP 3, section 6.4, algorithm R).
    pub(super) fn remove_slot(&mut self, key: KeyId) {
        if self.lines.is_empty() {
            return;
        }
        let mut free = self.find(key);
        if self.slot(free).key != key.0 {
            return;
        }
        self.used -= 1;
        let mask = self.lines.len() * SLOTS - 1;
        let mut at = free;
        loop {
            at = (at + 1) & mask;
            let slot = *self.slot(at);
            if slot.key == NO_KEY {
                break;
            }
            // Compares the distances of the current and the free slot from the start of the entry's
            // probe sequence.
            let home = home(KeyId(slot.key), self.lines.len()) * SLOTS;
            if (at.wrapping_sub(home) & mask) >= (at.wrapping_sub(free) & mask) {
                *self.slot_mut(free) = slot;
                free = at;
            }
        }
        *self.slot_mut(free) = EMPTY;
    }

    /// Prefetches the line at which the search for a key begins.
    #[inline]
    pub(super) fn prefetch(&self, key: KeyId) -> u32 {
        self.lines
            .get(home(key, self.lines.len()))
            .map_or(0, |line| line.0[0].key)
    }

    /// The number of cache lines.
    pub(super) fn lines(&self) -> usize {
        self.lines.len()
    }

    /// Removes the entries of matching keys and reports each removed key.
    pub(super) fn remove_all(
        &mut self,
        matches: impl Fn(KeyId) -> bool,
        mut report_removed: impl FnMut(KeyId),
    ) {
        let is_present = |slot: &&mut EntrySlot| slot.key != NO_KEY && slot.relayed_at != REMOVED;
        for slot in self
            .lines
            .iter_mut()
            .flat_map(|line| &mut line.0)
            .filter(is_present)
        {
            let key = slot.key;
            if matches(KeyId(key)) {
                *slot = EntrySlot { key, ..EMPTY };
                report_removed(KeyId(key));
            }
        }
    }

    /// Removes all entries. From now on, the table keeps only the entry stored last.
    pub(super) fn keep_last_only(&mut self) {
        self.lines.clear();
        self.lines.push(Line([EMPTY; SLOTS]));
        self.used = 0;
    }

    /// Removes all entries but keeps the allocated memory.
    pub(super) fn clear(&mut self) {
        if self.lines.len() == 1 {
            self.lines.clear();
        }
        if self.used > 0 {
            self.lines.fill(Line([EMPTY; SLOTS]));
            self.used = 0;
        }
    }

    fn slot(&self, at: usize) -> &EntrySlot {
        &self.lines[at / SLOTS].0[at % SLOTS]
    }

    fn slot_mut(&mut self, at: usize) -> &mut EntrySlot {
        &mut self.lines[at / SLOTS].0[at % SLOTS]
    }

    /// The slot of the key, or the empty slot where it would be inserted.
    #[inline(always)]
    fn find(&self, key: KeyId) -> usize {
        if self.lines.len() == 1 {
            return 0;
        }
        let mut at = home(key, self.lines.len()) * SLOTS;
        while self.slot(at).key != key.0 && self.slot(at).key != NO_KEY {
            at = (at + 1) & (self.lines.len() * SLOTS - 1);
        }
        at
    }

    fn grow(&mut self) {
        self.resize((self.lines.len() * 2).max(MIN_LINES));
    }

    fn resize(&mut self, lines: usize) {
        let lines = std::mem::replace(&mut self.lines, vec![Line([EMPTY; SLOTS]); lines]);
        for slot in lines
            .into_iter()
            .flat_map(|line| line.0)
            .filter(|slot| slot.key != NO_KEY)
        {
            let at = self.find(KeyId(slot.key));
            *self.slot_mut(at) = slot;
        }
    }
}

/// Multiplicative hashing by the golden ratio (Knuth, TAOCP 3, section 6.4). The highest bits
/// select the line: they spread successive keys evenly. Lower ones would not.
fn home(key: KeyId, lines: usize) -> usize {
    let hash = u64::from(key.0).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    (((hash >> 32) * lines as u64) >> 32) as usize
}

impl EntrySlot {
    fn new(key: KeyId, entry: CacheEntry) -> EntrySlot {
        let CacheEntry { snapshot, expires } = entry;
        let relayed_at = snapshot.relayed_at.ordinal().min((REMOVED >> 1) - 1);
        let relayed_at = relayed_at << 1 | u64::from(snapshot.past_ttl);
        EntrySlot {
            key: key.0,
            version: snapshot.version,
            read_at: snapshot.read_at,
            relayed_at,
            expires,
        }
    }

    fn entry(&self) -> CacheEntry {
        CacheEntry {
            snapshot: Snapshot {
                relayed_at: Time::from_ordinal(self.relayed_at >> 1),
                past_ttl: self.relayed_at & 1 == 1,
                ..Snapshot::of_replica(self.version, self.read_at)
            },
            expires: self.expires,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compared with a map, for random keys with many collisions.
    #[test]
    fn removed_entries_do_not_hide_others() {
        let mut entries = Entries::default();
        let mut expected = std::collections::BTreeMap::new();
        let mut rng = crate::base::RngStream::of_trial(5, 0).rng();
        for step in 0..20_000u32 {
            let key = KeyId(rand::RngExt::random_range(&mut rng, 0..300));
            if rand::RngExt::random(&mut rng) {
                let snapshot = Snapshot::of_replica(Version::new(step, false), Time::ZERO);
                entries.insert(
                    key,
                    CacheEntry {
                        snapshot,
                        expires: Time::ZERO,
                    },
                );
                expected.insert(key, snapshot.version);
            } else {
                entries.remove_slot(key);
                expected.remove(&key);
            }
            let key = KeyId(step % 300);
            assert_eq!(
                entries.get(key).map(|entry| entry.snapshot.version),
                expected.get(&key).copied()
            );
            assert_eq!(entries.used, expected.len());
        }
    }

    /// Keys are numbered by popularity or first use, so a cache mostly contains successive ones.
    /// With random lines, a search would read 1.10 lines, and that for a missing key 1.69 lines.
    #[test]
    fn searches_read_hardly_more_than_one_line() {
        let mut entries = Entries::default();
        let snapshot = Snapshot::of_replica(Version::new(1, false), Time::ZERO);
        // The most popular 60,000 keys, and every 20th of the others.
        let is_present = |key: &u32| *key < 60_000 || key.is_multiple_of(20);
        let keys = || (0..800_000).filter(is_present).map(KeyId);
        keys().for_each(|key| {
            entries.insert(
                key,
                CacheEntry {
                    snapshot,
                    expires: Time::ZERO,
                },
            );
        });
        let lines_read = |key: KeyId| {
            let distance =
                entries.find(key) / SLOTS + entries.lines.len() - home(key, entries.lines.len());
            distance % entries.lines.len() + 1
        };
        let mean = |keys: Vec<KeyId>| {
            keys.iter().map(|&key| lines_read(key)).sum::<usize>() as f64 / keys.len() as f64
        };
        assert!(mean(keys().collect()) < 1.1);
        assert!(mean((800_000..900_000).map(KeyId).collect()) < 1.3);
    }

    /// Removing a missing key must not use a slot. Otherwise free slots would run out, and searches
    /// would not terminate.
    #[test]
    fn removing_a_missing_key_uses_no_slot() {
        let mut entries = Entries::default();
        let snapshot = Snapshot::of_replica(Version::new(1, false), Time::ZERO);
        entries.insert(
            KeyId(0),
            CacheEntry {
                snapshot,
                expires: Time::ZERO,
            },
        );
        (1..1_000).for_each(|key| entries.remove(KeyId(key)));
        assert_eq!((entries.lines.len(), entries.used), (MIN_LINES, 1));
        assert!(entries.get(KeyId(0)).is_some() && entries.get(KeyId(1)).is_none());
    }
}
