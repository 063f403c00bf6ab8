//! A small sorted buffer for the front of the event queue.

use super::key::EventKey;

/// The maximum number of events in the window. An insertion moves up to this many keys, and
/// typically about half.
pub(super) const WINDOW_CAPACITY: usize = 64;

// Slot indices must fit in a `u8`. That includes one extra slot, because the window overflows by
// one event before it spills.
const _: () = assert!(WINDOW_CAPACITY < 1 << u8::BITS);

/// A short sorted event list. Payloads live in fixed slots, so sorting moves only the keys.
pub(super) struct SortedWindow<E> {
    /// Sorted in descending order, so the next event pops off the end. Each key embeds its event's
    /// slot index.
    keys: Vec<EventKey>,
    slots: Vec<Option<E>>,
    free_slots: Vec<u8>,
}

impl<E> Default for SortedWindow<E> {
    fn default() -> SortedWindow<E> {
        SortedWindow {
            keys: Vec::new(),
            slots: Vec::new(),
            free_slots: Vec::new(),
        }
    }
}

impl<E> SortedWindow<E> {
    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Returns the next event's key.
    pub(super) fn peek(&self) -> Option<EventKey> {
        self.keys.last().copied()
    }

    /// Returns the `n`th earliest key, counting from zero.
    pub(super) fn nth_key(&self, n: usize) -> EventKey {
        self.keys[self.keys.len() - 1 - n]
    }

    /// Removes and returns the earliest event.
    #[inline(always)]
    pub(super) fn pop(&mut self) -> Option<(EventKey, E)> {
        let key = self.keys.pop()?;
        self.free_slots.push(key.slot());
        Some((key, self.slots[usize::from(key.slot())].take()?))
    }

    /// Inserts an event, keeping the window sorted.
    // Inlining lets the caller construct the event directly in its slot, which saves a copy.
    #[inline(always)]
    pub(super) fn insert(&mut self, key: EventKey, event: E) {
        let slot = self.store(event);
        insert_sorted(&mut self.keys, key.with_slot(slot));
    }

    /// Appends an event without sorting, for bulk loading. Call [`SortedWindow::sort`] afterward to
    /// restore the order.
    pub(super) fn append(&mut self, key: EventKey, event: E) {
        let slot = self.store(event);
        self.keys.push(key.with_slot(slot));
    }

    /// Stores `event` in a free slot and returns the slot index.
    #[inline(always)]
    fn store(&mut self, event: E) -> u8 {
        let slot = self.free_slots.pop().unwrap_or_else(|| {
            self.slots.push(None);
            (self.slots.len() - 1) as u8
        });
        self.slots[usize::from(slot)] = Some(event);
        slot
    }

    pub(super) fn sort(&mut self) {
        self.keys.sort_unstable_by(|a, b| b.cmp(a));
    }

    /// Keeps the earliest `len` events and passes the rest to `sink`.
    pub(super) fn truncate(&mut self, len: usize, mut sink: impl FnMut(EventKey, E)) {
        let excess = self.keys.len() - len;
        for key in self.keys.drain(..excess) {
            self.free_slots.push(key.slot());
            let event = self.slots[usize::from(key.slot())].take();
            sink(key.with_slot(0), event.expect("each key has its event"));
        }
    }
}

/// Inserts `new_key` into a descending list with one insertion sort step. Binary search plus a
/// block move was twice as slow because of store-forwarding stalls.
fn insert_sorted(keys: &mut Vec<EventKey>, new_key: EventKey) {
    keys.push(new_key);
    let (mut hole, others) = keys.split_last_mut().expect("a key was just added");
    for key in others.iter_mut().rev().take_while(|key| **key < new_key) {
        *hole = *key;
        hole = key;
    }
    *hole = new_key;
}
