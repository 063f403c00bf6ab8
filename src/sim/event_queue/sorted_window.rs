//! The next few events, sorted.

use super::key::EventKey;

/// Maximum number of events in the window. An insertion moves about half as many keys.
pub(super) const WINDOW_CAPACITY: usize = 64;

// Slot numbers are bytes. The window needs one slot more than its capacity, because it overflows by
// one event before it is truncated.
const _: () = assert!(WINDOW_CAPACITY < 1 << u8::BITS);

/// A short sorted list of events. Events stay in their slots; only their keys move.
pub(super) struct SortedWindow<E> {
    /// In descending order, so the next event is last. Each key names the slot of its event.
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

    /// The key of the next event.
    pub(super) fn peek(&self) -> Option<EventKey> {
        self.keys.last().copied()
    }

    /// The key of the event at position `n` in time order, starting at 0.
    pub(super) fn nth_key(&self, n: usize) -> EventKey {
        self.keys[self.keys.len() - 1 - n]
    }

    /// Removes the next event.
    #[inline(always)]
    pub(super) fn pop(&mut self) -> Option<(EventKey, E)> {
        let key = self.keys.pop()?;
        self.free_slots.push(key.slot());
        Some((key, self.slots[usize::from(key.slot())].take()?))
    }

    /// Inserts an event at its position in the order.
    // Inlined, so that the caller builds the event in its slot instead of having it copied there.
    #[inline(always)]
    pub(super) fn insert(&mut self, key: EventKey, event: E) {
        let slot = self.store(event);
        insert_sorted(&mut self.keys, key.with_slot(slot));
    }

    /// Appends an event without sorting, so that many events can be sorted at once. The window is
    /// out of order until [`SortedWindow::sort`] has run.
    pub(super) fn append(&mut self, key: EventKey, event: E) {
        let slot = self.store(event);
        self.keys.push(key.with_slot(slot));
    }

    /// Puts an event into a free slot, and returns the slot.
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

    /// Keeps only the next `kept` events, and hands all later events to `receive`.
    pub(super) fn truncate(&mut self, len: usize, mut sink: impl FnMut(EventKey, E)) {
        let excess = self.keys.len() - len;
        for key in self.keys.drain(..excess) {
            self.free_slots.push(key.slot());
            let event = self.slots[usize::from(key.slot())].take();
            sink(key.with_slot(0), event.expect("each key has its event"));
        }
    }
}

/// One step of an insertion sort, in descending order. A binary search with one block move was
/// twice as slow, because reading a block that was just written elsewhere stalls the processor.
fn insert_sorted(keys: &mut Vec<EventKey>, new_key: EventKey) {
    keys.push(new_key);
    let (mut hole, others) = keys.split_last_mut().expect("a key was just added");
    for key in others.iter_mut().rev().take_while(|key| **key < new_key) {
        *hole = *key;
        hole = key;
    }
    *hole = new_key;
}
