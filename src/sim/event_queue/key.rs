//! Event ordering: by time, then priority, then sequence number.

use std::cmp::Ordering;

use edgelag_base::Time;

/// A tiebreaker for simultaneous events, from 0 to 7. Lower values run first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Priority(pub u8);

/// An explicit tiebreaker for events with equal time and priority, independent of scheduling order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct EventRank {
    /// Primary sort key. Lower values run first.
    pub(crate) number: u32,
    /// Secondary sort key.
    pub(crate) part: u8,
}

impl EventRank {
    /// Encodes the rank as a sequence number, with the top bit set so that ranked events sort after
    /// unranked ones.
    pub(super) fn sequence(self) -> u64 {
        const RANKED: u64 = 1 << (SEQUENCE_BITS - 1);

        RANKED | (u64::from(self.number) << u8::BITS) | u64::from(self.part)
    }
}

// Bit layout of `EventKey::order`, most significant field first.
const PRIORITY_BITS: u32 = 3;
const SEQUENCE_BITS: u32 = 53;
const SLOT_BITS: u32 = 8;

const PRIORITY_SHIFT: u32 = SEQUENCE_BITS + SLOT_BITS;
const SLOT_MASK: u64 = (1 << SLOT_BITS) - 1;

/// An event's sort key. Sequence numbers make keys unique.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct EventKey {
    pub(super) at: Time,
    /// The bit-packed priority and sequence number. The low byte never affects event order, so the
    /// sorted window stores the event's slot index there.
    pub(super) order: u64,
}

impl EventKey {
    /// A sentinel that sorts after every event.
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

    /// Returns this key with the maximum slot index, so it's an upper bound no matter which slot
    /// holds the event.
    pub(super) fn with_max_slot(self) -> EventKey {
        self.with_slot(u8::MAX)
    }

    /// Packs the key into one integer for branchless comparison. Comparing field by field would
    /// cause frequent branch mispredictions.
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

    // Override `<` and `<=` for the hot loops, since the default implementations build an
    // `Ordering` first.
    fn lt(&self, other: &EventKey) -> bool {
        self.packed() < other.packed()
    }

    fn le(&self, other: &EventKey) -> bool {
        self.packed() <= other.packed()
    }
}
