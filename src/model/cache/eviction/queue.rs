//! FIFO and LRU eviction. Both use a single queue and differ only in whether a hit reorders it.

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// Evicts the object at the front of a queue.
#[derive(Debug)]
pub(super) struct Queue {
    objects: List,
    /// Whether a hit moves the object to the back of the queue, which turns FIFO into LRU.
    promotes_on_hit: bool,
}

impl Queue {
    pub(super) fn fifo() -> Queue {
        Queue {
            objects: List::default(),
            promotes_on_hit: false,
        }
    }

    pub(super) fn lru() -> Queue {
        Queue {
            objects: List::default(),
            promotes_on_hit: true,
        }
    }
}

impl EvictionPolicy for Queue {
    fn record_use(&mut self, arena: &mut Arena, slot: Slot) {
        if self.promotes_on_hit {
            self.objects.move_to_newest(arena, slot);
        }
    }

    fn select_victim(&mut self, _: &mut Arena) -> Slot {
        self.objects.oldest().expect("the cache is not empty")
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let slot = arena.add(object, weight);
        self.objects.push(arena, slot);
    }

    fn remove(&mut self, arena: &mut Arena, slot: Slot) {
        self.objects.unlink(arena, slot);
        arena.release(slot);
    }
}
