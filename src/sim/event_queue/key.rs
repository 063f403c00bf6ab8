//! The sort key of pending events: time, then priority, then sequence number.

use std::cmp::Ordering;

use edgelag_base::Time;

/// Priority among events at the same instant; the lowest comes first. Range: 0 to 7.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Priority(pub u8);

/// An order among events of the same instant and priority that does not depend on when they were
/// scheduled.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct EventRank {
    /// Events with a lower number come first.
    pub(crate) number: u32,
    /// Orders the events that have the same number.
    pub(crate) part: u8,
}

impl EventRank {
    /// The sequence number of an event with this rank. It is greater than the sequence number of
    /// every event without a rank.
    pub(super) fn sequence(self) -> u64 {
        const RANKED: u64 = 1 << (SEQUENCE_BITS - 1);

        RANKED | (u64::from(self.number) << u8::BITS) | u64::from(self.part)
    }
}

// The fields of `EventKey::order`, from the highest bits to the lowest.
const PRIORITY_BITS: u32 = 3;
const SEQUENCE_BITS: u32 = 53;
const SLOT_BITS: u32 = 8;

const PRIORITY_SHIFT: u32 = SEQUENCE_BITS + SLOT_BITS;
const SLOT_MASK: u64 = (1 << SLOT_BITS) - 1;

/// The position of an event in the order of all events. The sequence number makes each key unique.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct EventKey {
    pub(super) at: Time,
    /// Priority and sequence number. The lowest bits never decide between two events, so the sorted
    /// window uses them to note the slot in which it stores the event.
    pub(super) order: u64,
}

impl EventKey {
    /// After every event.
    pub(super) const MAX: EventKey = EventKey {
        at: Time::NEVER,
        order: u64::MAX,
    };

    pub(super) fn new(at: Time, priority: Priority, sequence: u64) -> EventKey {
        debug_assert!(priority.0 < 1 << PRIORITY_BITS);
        debug_assert!(sequence < 1 << SEQUENCE_BITS);

        let order = (u64::from(priority.0) << PRIORITY_SHIFT) | (sequence << SLOT_BITS);
        EventKey { at, order }
    }

    pub(super) fn priority(self) -> Priority {
        Priority((self.order >> PRIORITY_SHIFT) as u8)
    }

    pub(super) fn slot(self) -> u8 {
        (self.order & SLOT_MASK) as u8
    }

    pub(super) fn with_slot(self, slot: u8) -> EventKey {
        let order = (self.order & !SLOT_MASK) | u64::from(slot);
        EventKey { order, ..self }
    }

    /// A key that is not less than this one, whichever slot it is given.
    pub(super) fn with_max_slot(self) -> EventKey {
        self.with_slot(u8::MAX)
    }

    /// Time and order in one number. Comparing it needs no branch, which would often be
    /// mispredicted.
    const fn packed(self) -> u128 {
        ((self.at.ordinal() as u128) << u64::BITS) | self.order as u128
    }
}

impl Ord for EventKey {
    fn cmp(&self, other: &EventKey) -> Ordering {
        self.packed().cmp(&other.packed())
    }
}

impl PartialOrd for EventKey {
    fn partial_cmp(&self, other: &EventKey) -> Option<Ordering> {
        Some(self.cmp(other))
    }

    // The hot loops use `<` and `<=`, whose default methods would compute an `Ordering` first.
    fn lt(&self, other: &EventKey) -> bool {
        self.packed() < other.packed()
    }

    fn le(&self, other: &EventKey) -> bool {
        self.packed() <= other.packed()
    }
}
