//! The sort key of pending events: time, then priority, then insertion order.

use std::cmp::Ordering;

use crate::base::Time;

/// Priority among events at the same instant; the lowest comes first. Range: 0 to 7.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Priority(pub u8);

/// Numbers that order events by more than their insertion begin here.
pub(super) const RANKED: u64 = 1 << 52;

/// The priority uses the upper three bits of `order`, the slot in the sorted window the lower
/// eight.
const PRIORITY_SHIFT: u32 = 61;
const SLOT_BITS: u64 = 0xFF;

/// The position of an event among all others. Keys are unique because of the sequence number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Key {
    pub(super) at: Time,
    pub(super) order: u64,
}

impl Key {
    /// After every event.
    pub(super) const MAX: Key = Key {
        at: Time::NEVER,
        order: u64::MAX,
    };

    pub(super) fn new(at: Time, priority: Priority, sequence: u64) -> Key {
        debug_assert!(priority.0 < 8 && sequence < 1 << 53);
        Key {
            at,
            order: u64::from(priority.0) << PRIORITY_SHIFT | sequence << SLOT_BITS.count_ones(),
        }
    }

    pub(super) fn priority(self) -> Priority {
        Priority((self.order >> PRIORITY_SHIFT) as u8)
    }

    /// The same key with a slot number in the bits that the order does not use.
    pub(super) fn in_slot(self, slot: u8) -> Key {
        Key {
            order: self.order & !SLOT_BITS | u64::from(slot),
            ..self
        }
    }

    pub(super) fn slot(self) -> usize {
        (self.order & SLOT_BITS) as usize
    }

    /// Time and order in one number. Comparing it needs no branch, which would often be
    /// mispredicted.
    const fn packed(self) -> u128 {
        (self.at.ordinal() as u128) << 64 | self.order as u128
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Key) -> Option<Ordering> {
        Some(self.cmp(other))
    }

    fn lt(&self, other: &Key) -> bool {
        self.packed() < other.packed()
    }

    fn le(&self, other: &Key) -> bool {
        self.packed() <= other.packed()
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Key) -> Ordering {
        self.packed().cmp(&other.packed())
    }
}
