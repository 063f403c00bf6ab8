//! A compact hash table for cache entries, built to minimize CPU cache misses on the read path.
//!
//! The table uses open addressing with linear probing (Knuth, TAOCP 3, section 6.4, algorithm L).
//! Two 32-byte slots fit in a 64-byte cache line, so most lookups touch only one line.

use edgelag_base::{KeyId, Time, Version};

use super::read_response::{ReadResponse, TierEntry};

const SLOTS_PER_LINE: usize = 2;

/// Number of cache lines allocated on the first insert.
const MIN_LINES: usize = 8;

/// A hash map from keys to cache entries.
#[derive(Debug, Default)]
pub(super) struct EntryTable {
    /// The slot storage. Its length is zero initially and a power of two afterward. Length 1
    /// signals [`EntryTable::keep_last_only`] mode, in which the table never grows.
    lines: Vec<SlotLine>,
    /// Number of occupied or reserved slots.
    used_slots: usize,
}

/// One CPU cache line of slots. Probe sequences always start on a line boundary.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct SlotLine {
    slots: [EntrySlot; SLOTS_PER_LINE],
}

const _: () = assert!(size_of::<SlotLine>() == 64);

impl SlotLine {
    const EMPTY: SlotLine = SlotLine {
        slots: [EntrySlot::EMPTY; SLOTS_PER_LINE],
    };
}

/// A key and its [`TierEntry`], packed into 32 bytes.
///
/// A slot is *empty*, *reserved* (a tombstone that keeps its key), or *occupied*. An enum tag
/// wouldn't fit, so the sentinels [`NO_KEY`] and [`NO_ENTRY`] encode the first two states.
#[derive(Clone, Copy, Debug)]
struct EntrySlot {
    /// The entry's key, or [`NO_KEY`] if the slot is empty.
    key: KeyId,
    version: Version,
    read_at: Time,
    /// Packs the [`ReadResponse::relayed_at`] ordinal into the upper 63 bits and
    /// [`ReadResponse::past_ttl`] into the low bit. Holds [`NO_ENTRY`] if the slot is unoccupied.
    relay_bits: u64,
    expires: Time,
}

/// Sentinel for an empty slot. No real key uses this ID.
const NO_KEY: KeyId = KeyId(u32::MAX);
/// Sentinel `relay_bits` value for an empty or reserved slot.
const NO_ENTRY: u64 = u64::MAX;
/// The largest time ordinal that can be packed without colliding with [`NO_ENTRY`].
const MAX_ORDINAL: u64 = (NO_ENTRY >> 1) - 1;

impl EntrySlot {
    const EMPTY: EntrySlot = EntrySlot::reserved(NO_KEY);

    fn new(key: KeyId, entry: TierEntry) -> EntrySlot {
        let TierEntry { response, expires } = entry;
        let relayed_at = response.relayed_at.ordinal().min(MAX_ORDINAL);

        EntrySlot {
            key,
            version: response.version,
            read_at: response.read_at,
            relay_bits: (relayed_at << 1) | u64::from(response.past_ttl),
            expires,
        }
    }

    /// Creates a tombstone that holds the slot for `key`.
    const fn reserved(key: KeyId) -> EntrySlot {
        EntrySlot {
            key,
            version: Version::absent(0),
            read_at: Time::MIN,
            relay_bits: NO_ENTRY,
            expires: Time::MIN,
        }
    }

    fn is_empty(&self) -> bool {
        self.key == NO_KEY
    }

    fn has_entry(&self) -> bool {
        self.relay_bits != NO_ENTRY
    }

    /// Unpacks the entry. The slot must be occupied.
    fn entry(&self) -> TierEntry {
        let response = ReadResponse {
            relayed_at: Time::from_ordinal(self.relay_bits >> 1),
            past_ttl: self.relay_bits & 1 == 1,
            ..ReadResponse::from_replica(self.version, self.read_at)
        };
        TierEntry {
            response,
            expires: self.expires,
        }
    }
}

impl EntryTable {
    #[expect(clippy::inline_always, reason = "every read of a cache runs this")]
    #[inline(always)]
    pub(super) fn get(&self, key: KeyId) -> Option<TierEntry> {
        if self.lines.is_empty() {
            return None;
        }

        let slot = self.slot(self.probe(key));
        if slot.key == key && slot.has_entry() {
            Some(slot.entry())
        } else {
            None
        }
    }

    #[inline]
    pub(super) fn insert(&mut self, key: KeyId, entry: TierEntry) {
        if self.is_full() {
            self.make_room(|_, _| true);
        }

        let index = self.probe(key);
        self.used_slots += usize::from(self.slot(index).is_empty());
        *self.slot_mut(index) = EntrySlot::new(key, entry);
    }

    /// Removes `key`'s entry but keeps its slot reserved, since the key is likely to be reinserted.
    pub(super) fn remove(&mut self, key: KeyId) {
        if let Some(index) = self.find_slot(key) {
            *self.slot_mut(index) = EntrySlot::reserved(key);
        }
    }

    /// Iterates over the keys that have entries, in arbitrary order.
    pub(super) fn keys(&self) -> impl Iterator<Item = KeyId> {
        let slots = self.lines.iter().flat_map(|line| &line.slots);
        slots.filter(|slot| slot.has_entry()).map(|slot| slot.key)
    }

    /// Removes `key`'s entry and frees its slot using backward-shift deletion (Knuth, TAOCP 3,
    /// section 6.4, algorithm R).
    pub(super) fn remove_slot(&mut self, key: KeyId) {
        let Some(mut hole) = self.find_slot(key) else {
            return;
        };
        self.used_slots -= 1;

        let mut index = self.next_index(hole);
        while !self.slot(index).is_empty() {
            // Probing stops at the first empty slot, so a hole between this key's home slot and its
            // current slot would make it unreachable. In that case, shift the key into the hole.
            let slot = *self.slot(index);
            let home = self.home_line(slot.key) * SLOTS_PER_LINE;
            if self.distance(home, index) >= self.distance(hole, index) {
                *self.slot_mut(hole) = slot;
                hole = index;
            }
            index = self.next_index(index);
        }
        *self.slot_mut(hole) = EntrySlot::EMPTY;
    }

    /// Removes all entries and exits [`EntryTable::keep_last_only`] mode, keeping the allocation.
    pub(super) fn clear(&mut self) {
        if self.keeps_last_only() {
            self.lines.clear();
        }
        if self.used_slots > 0 {
            self.lines.fill(SlotLine::EMPTY);
            self.used_slots = 0;
        }
    }

    /// Clears the table and switches to single-slot mode, in which each insert overwrites the
    /// previous entry regardless of key.
    pub(super) fn keep_last_only(&mut self) {
        self.lines.clear();
        self.lines.push(SlotLine::EMPTY);
        self.used_slots = 0;
    }

    /// Prefetches the first line of `key`'s probe sequence into the CPU cache.
    #[inline]
    pub(super) fn prefetch(&self, key: KeyId) -> u32 {
        let line = self.lines.get(self.home_line(key));
        line.map_or(0, |line| line.slots[0].key.0)
    }

    /// Returns the table size in CPU cache lines.
    pub(super) fn line_count(&self) -> usize {
        self.lines.len()
    }

    fn keeps_last_only(&self) -> bool {
        self.lines.len() == 1
    }

    fn slot_count(&self) -> usize {
        self.lines.len() * SLOTS_PER_LINE
    }

    fn slot(&self, index: usize) -> &EntrySlot {
        &self.lines[index / SLOTS_PER_LINE].slots[index % SLOTS_PER_LINE]
    }

    fn slot_mut(&mut self, index: usize) -> &mut EntrySlot {
        &mut self.lines[index / SLOTS_PER_LINE].slots[index % SLOTS_PER_LINE]
    }

    /// Returns the next index in a probe sequence, wrapping at the end of the table.
    fn next_index(&self, index: usize) -> usize {
        (index + 1) & (self.slot_count() - 1)
    }

    /// Returns the probe distance between two slots, accounting for wraparound.
    fn distance(&self, from: usize, to: usize) -> usize {
        to.wrapping_sub(from) & (self.slot_count() - 1)
    }

    /// Returns the line where `key`'s probe sequence starts, using Fibonacci hashing (Knuth, TAOCP
    /// 3, section 6.4).
    fn home_line(&self, key: KeyId) -> usize {
        // 2⁶⁴ divided by the golden ratio.
        const MULTIPLIER: u64 = 0x9E37_79B9_7F4A_7C15;

        // Use the product's high bits, since the low bits don't spread consecutive keys evenly.
        let hash = u64::from(key.0).wrapping_mul(MULTIPLIER) >> 32;
        ((hash * self.lines.len() as u64) >> 32) as usize
    }

    /// Returns the index of `key`'s slot, or its insertion point if it has none. The table must
    /// have at least one line.
    #[expect(clippy::inline_always, reason = "every read of a cache runs this")]
    #[inline(always)]
    fn probe(&self, key: KeyId) -> usize {
        if self.keeps_last_only() {
            return 0;
        }

        let mut index = self.home_line(key) * SLOTS_PER_LINE;
        while self.slot(index).key != key && !self.slot(index).is_empty() {
            index = self.next_index(index);
        }
        index
    }

    /// Returns the index of `key`'s occupied or reserved slot, if any.
    fn find_slot(&self, key: KeyId) -> Option<usize> {
        if self.lines.is_empty() {
            return None;
        }
        let index = self.probe(key);
        (self.slot(index).key == key).then_some(index)
    }

    /// Returns whether the next insert requires a rehash. At the maximum load factor of 5/8, a
    /// failed lookup reads about one extra cache line.
    #[inline]
    pub(super) fn is_full(&self) -> bool {
        self.used_slots * 8 >= self.slot_count() * 5 && !self.keeps_last_only()
    }

    /// Rehashes the table, dropping reserved slots and entries for which `is_needed(key, expiry)`
    /// is false. Doubles the table if it's still above half the maximum load factor.
    pub(super) fn make_room(&mut self, is_needed: impl Fn(KeyId, Time) -> bool) {
        if self.keeps_last_only() {
            return;
        }
        let is_live = |slot: &EntrySlot| slot.has_entry() && is_needed(slot.key, slot.expires);
        let slots = self.lines.iter().flat_map(|line| line.slots);
        let live_slots: Vec<EntrySlot> = slots.filter(is_live).collect();

        self.used_slots = live_slots.len();
        let mut line_count = self.lines.len().max(MIN_LINES);
        if self.used_slots * 16 > line_count * SLOTS_PER_LINE * 5 {
            line_count *= 2;
        }

        // Reuse the allocation when possible. glibc's allocator rarely recycles aligned blocks, so
        // reallocating on every rehash would make memory usage grow throughout the run.
        if line_count == self.lines.len() {
            self.lines.fill(SlotLine::EMPTY);
        } else {
            self.lines = vec![SlotLine::EMPTY; line_count];
        }
        for slot in live_slots {
            let index = self.probe(slot.key);
            *self.slot_mut(index) = slot;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand::RngExt;

    use super::*;
    use edgelag_base::RngStream;

    fn entry_with_version(number: u32) -> TierEntry {
        TierEntry {
            response: ReadResponse::from_replica(Version::present(number), Time::ZERO),
            expires: Time::ZERO,
        }
    }

    /// Checks random inserts and removals, with many collisions, against a `BTreeMap`.
    #[test]
    fn removal_keeps_other_keys_reachable() {
        let mut table = EntryTable::default();
        let mut expected = BTreeMap::new();
        let mut rng = RngStream::for_trial(5, 0).rng();

        for step in 0..20_000 {
            let key = KeyId(rng.random_range(0..300));
            if rng.random() {
                let entry = entry_with_version(step);
                table.insert(key, entry);
                expected.insert(key, entry.response.version);
            } else {
                table.remove_slot(key);
                expected.remove(&key);
            }

            let lookup_key = KeyId(step % 300);
            let version = table.get(lookup_key).map(|entry| entry.response.version);
            assert_eq!(version, expected.get(&lookup_key).copied());
            assert_eq!(table.used_slots, expected.len());
        }
    }

    #[test]
    fn garbage_collection_reuses_allocation() {
        let mut table = EntryTable::default();
        for key in 0..1_000 {
            table.insert(KeyId(key), entry_with_version(1));
        }
        let address = table.lines.as_ptr();

        table.make_room(|key, _| key.0 % 10 == 0);
        assert_eq!(table.lines.as_ptr(), address);
        for key in 0..1_000 {
            assert_eq!(table.get(KeyId(key)).is_some(), key % 10 == 0);
        }
    }

    /// Returns the mean number of cache lines read per lookup of `keys`.
    fn mean_lines_read(table: &EntryTable, keys: &[KeyId]) -> f64 {
        let mut lines_read = 0;
        for &key in keys {
            let start = table.home_line(key) * SLOTS_PER_LINE;
            lines_read += table.distance(start, table.probe(key)) / SLOTS_PER_LINE + 1;
        }
        lines_read as f64 / keys.len() as f64
    }

    /// Checks that the table beats a random hash, which would read 1.10 cache lines per hit and
    /// 1.69 per miss. The test keys are mostly consecutive, because real key IDs are assigned by
    /// popularity or first use.
    #[test]
    fn lookups_read_about_one_line() {
        // The 60,000 hottest keys, plus every 20th key in the tail.
        let present_keys: Vec<KeyId> = (0..60_000)
            .chain((60_000..800_000).step_by(20))
            .map(KeyId)
            .collect();
        let missing_keys: Vec<KeyId> = (800_000..900_000).map(KeyId).collect();

        let mut table = EntryTable::default();
        for &key in &present_keys {
            table.insert(key, entry_with_version(1));
        }

        assert!(mean_lines_read(&table, &present_keys) < 1.1);
        assert!(mean_lines_read(&table, &missing_keys) < 1.3);
    }

    /// Checks that removing a missing key doesn't reserve a slot. Otherwise, the table would run
    /// out of empty slots and probing would loop forever.
    #[test]
    fn removing_missing_key_uses_no_slot() {
        let mut table = EntryTable::default();
        table.insert(KeyId(0), entry_with_version(1));
        for key in 1..1_000 {
            table.remove(KeyId(key));
        }

        assert_eq!(table.line_count(), MIN_LINES);
        assert_eq!(table.used_slots, 1);
        assert!(table.get(KeyId(0)).is_some());
        assert!(table.get(KeyId(1)).is_none());
    }
}
