//! SIEVE eviction (Y. Zhang, J. Yang, Y. Yue, Y. Vigfusson, K. V. Rashmi, SIEVE is simpler than
//! LRU, NSDI 2024).

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// Arena marks that record whether an object has been hit since the eviction sweep last passed it.
const UNVISITED: u32 = 0;
const VISITED: u32 = 1;

/// SIEVE eviction. A pointer (the *hand*) sweeps from oldest to newest, evicting objects with no
/// hits since its last pass. Survivors stay in place.
#[derive(Debug, Default)]
pub(super) struct Sieve {
    queue: List,
    /// The next object to examine. `None` means start from the oldest.
    hand: Option<Slot>,
}

impl EvictionPolicy for Sieve {
    fn record_use(&mut self, arena: &mut Arena, slot: Slot) {
        arena.set_mark(slot, VISITED);
    }

    fn select_victim(&mut self, arena: &mut Arena) -> Slot {
        loop {
            // Wrap around to the oldest object after passing the newest.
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
