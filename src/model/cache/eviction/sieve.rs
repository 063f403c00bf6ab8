//! SIEVE (Y. Zhang, J. Yang, Y. Yue, Y. Vigfusson, K. V. Rashmi, SIEVE is simpler than LRU, NSDI
//! 2024).

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// The marks of objects: whether they were used since the hand last passed them.
const UNVISITED: u32 = 0;
const VISITED: u32 = 1;

/// A pointer, the hand, moves from the oldest to the newest object. It evicts objects that were not
/// used since its last pass and leaves the others in place.
#[derive(Debug, Default)]
pub(super) struct Sieve {
    queue: List,
    /// The next position of the hand; the oldest object if `None`.
    hand: Option<Slot>,
}

impl EvictionPolicy for Sieve {
    fn record_use(&mut self, arena: &mut Arena, slot: Slot) {
        arena.set_mark(slot, VISITED);
    }

    fn select_victim(&mut self, arena: &mut Arena) -> Slot {
        loop {
            // After the newest object, the hand starts again at the oldest.
            self.hand = self.hand.or(self.queue.oldest());
            let slot = self.hand.expect("the cache is not empty");
            if arena.mark(slot) == UNVISITED {
                return slot;
            }

            arena.set_mark(slot, UNVISITED);
            self.hand = arena.newer(slot);
        }
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let slot = arena.add(object, weight);
        self.queue.push(arena, slot);
    }

    fn remove(&mut self, arena: &mut Arena, slot: Slot) {
        if self.hand == Some(slot) {
            self.hand = arena.newer(slot);
        }
        self.queue.unlink(arena, slot);
        arena.release(slot);
    }
}
