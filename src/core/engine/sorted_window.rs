//! The next few events, sorted.

use super::key::Key;

/// Maximum number of events in the window. An insertion moves about half as many keys. Slots are
/// numbered by a byte, including one extra slot in use before the window is truncated.
pub(super) const WINDOW_CAPACITY: usize = 64;
const _: () = assert!(WINDOW_CAPACITY < 1 << u8::BITS);

/// Keys in descending order, so the next event is last. Events stay in their slots; only keys move.
pub(super) struct SortedWindow<E> {
    keys: Vec<Key>,
    slots: Vec<E>,
    free: Vec<u8>,
}

impl<E> Default for SortedWindow<E> {
    fn default() -> SortedWindow<E> {
        SortedWindow {
            keys: Vec::new(),
            slots: Vec::new(),
            free: Vec::new(),
        }
    }
}

impl<E: Copy> SortedWindow<E> {
    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn next(&self) -> Option<Key> {
        self.keys.last().copied()
    }

    pub(super) fn pop(&mut self) -> Option<(Key, &E)> {
        let key = self.keys.pop()?;
        self.free.push(key.slot() as u8);
        Some((key, &self.slots[key.slot()]))
    }

    /// Inserts an event in order. Moves keys one by one: a binary search with one block move was
    /// twice as slow, because reading a block that was just written elsewhere stalls.
    pub(super) fn insert(&mut self, key: Key, event: E) {
        self.append(key, event);
        let keys = &mut self.keys[..];
        let mut to = keys.len() - 1;
        let key = keys[to];
        while to > 0 && keys[to - 1] < key {
            keys[to] = keys[to - 1];
            to -= 1;
        }
        keys[to] = key;
    }

    /// Appends an event without sorting. Call [`SortedWindow::sort`] afterwards.
    pub(super) fn append(&mut self, key: Key, event: E) {
        let slot = if let Some(slot) = self.free.pop() {
            self.slots[usize::from(slot)] = event;
            slot
        } else {
            self.slots.push(event);
            (self.slots.len() - 1) as u8
        };
        self.keys.push(key.in_slot(slot));
    }

    pub(super) fn sort(&mut self) {
        self.keys.sort_unstable_by(|a, b| b.cmp(a));
    }

    /// The key of the event at position `n` in time order, starting at 0.
    pub(super) fn nth_key(&self, n: usize) -> Key {
        self.keys[self.keys.len() - 1 - n]
    }

    /// Removes all but the next `kept` events.
    pub(super) fn truncate(&mut self, kept: usize, mut receive: impl FnMut(Key, E)) {
        for key in self.keys.drain(..self.keys.len() - kept) {
            self.free.push(key.slot() as u8);
            receive(key.in_slot(0), self.slots[key.slot()]);
        }
    }
}
